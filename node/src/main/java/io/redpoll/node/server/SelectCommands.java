package io.redpoll.node.server;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.DB_INDEX_OUT_OF_RANGE;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Keyspace;

/// SELECT, which changes the database of the connection.
public final class SelectCommands implements Family {
    private final Keyspace keyspace;
    private final ServingState servingState;

    public SelectCommands(Keyspace keyspace, ServingState servingState) {
        this.keyspace = keyspace;
        this.servingState = servingState;
    }

    @Override
    public Group group() {
        return Group.CONNECTION;
    }

    final Command select = runs("select index", LOADING, STALE, FAST)
            .does("Selects the database of this connection.")
            .since("1.0.0", "O(1)")
            .by(this::select);

    /// Replies with OK.
    void select(Call call) {
        int databaseIndex = call.intAt(1);
        if (servingState.isClusterEnabled() && databaseIndex != 0) {
            throw CommandException.error("SELECT is not allowed in cluster mode");
        }
        if (databaseIndex < 0 || databaseIndex >= keyspace.databaseCount()) {
            throw DB_INDEX_OUT_OF_RANGE;
        }
        call.requireRoomForDatabase(databaseIndex);
        call.session().selectDb(databaseIndex);
        call.reply().ok();
    }
}
