package io.redpoll.node.server;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.TextReply;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.security.Users;
import io.redpoll.node.session.ClientOptions;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.function.BooleanSupplier;

/// The CLIENT commands.
public final class ClientCommands implements Family {
    private final Sessions sessions;
    private final Users users;
    private final int databaseCount;
    private final BooleanSupplier isInImportMode;

    /// @param databaseCount the number of databases
    /// @param isInImportMode whether the server is in import mode
    public ClientCommands(Sessions sessions, Users users, int databaseCount, BooleanSupplier isInImportMode) {
        this.sessions = sessions;
        this.users = users;
        this.databaseCount = databaseCount;
        this.isInImportMode = isInImportMode;
    }

    @Override
    public Group group() {
        return Group.CONNECTION;
    }

    final Command client = declareContainer("client")
            .does("Shows clients and changes their settings.")
            .since("2.4.0", "Depends on the subcommand")
            .asContainer();

    final Command clientId = runs("client|id", NOSCRIPT, LOADING, STALE)
            .does("Returns the connection's number.")
            .since("5.0.0", "O(1)")
            .by(this::clientId);

    /// Replies with the connection's id. Ids are never reused while the server runs.
    void clientId(Call call) {
        call.reply().integer(call.session().id());
    }

    final Command clientInfo = runs("client|info", NOSCRIPT, LOADING, STALE)
            .does("Shows this connection.")
            .since("6.2.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::clientInfo);

    /// Replies with one line in the format of CLIENT LIST.
    void clientInfo(Call call) {
        call.reply().verbatim("txt", new ClientLine(call.dialect()).format(call.session()) + "\n");
    }

    final Command clientList = runs("client|list " + ClientFilter.CRITERIA_SYNTAX, ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Lists all connections, or those that match.")
            .since("2.4.0", "O(N) where N is the number of clients")
            .tips("nondeterministic_output")
            .by(this::clientList);

    /// Replies with a line for each client, ordered by id.
    void clientList(Call call) {
        var filter = ClientFilter.forClientList(call, users, databaseCount);
        var line = new ClientLine(call.dialect());
        var matchingSessions =
                sessions.all().stream().filter(filter::matches).sorted(Comparator.comparingLong(Session::id));
        TextReply.send(
                call,
                text -> matchingSessions.forEach(
                        session -> text.rawBytes((line.format(session) + "\n").getBytes(StandardCharsets.ISO_8859_1))));
    }

    final Command clientSetname = runs("client|setname connection-name", NOSCRIPT, LOADING, STALE)
            .does("Gives the connection a name.")
            .since("2.6.9", "O(1)")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::clientSetname);

    /// Replies with OK. An empty name removes the present one.
    void clientSetname(Call call) {
        call.session().setName(ClientNames.requireValid(call.at(2)));
        call.reply().ok();
    }

    final Command clientGetname = runs("client|getname", NOSCRIPT, LOADING, STALE)
            .does("Returns the connection's name.")
            .since("2.6.9", "O(1)")
            .by(this::clientGetname);

    /// Replies with the name; nil if it has none.
    void clientGetname(Call call) {
        if (call.session().info().name().length == 0) {
            call.reply().nil();
        } else {
            call.reply().bulk(call.session().info().name());
        }
    }

    final Command clientSetinfo = runs("client|setinfo <LIB-NAME libname|LIB-VER libver>", NOSCRIPT, LOADING, STALE)
            .does("Stores the name or version of the client's library.")
            .since("7.2.0", "O(1)")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::clientSetinfo);

    /// Replies with OK.
    void clientSetinfo(Call call) {
        if (call.at(2).is("LIB-NAME")) {
            call.session()
                    .setLibraryName(
                            ClientNames.requireValid(call.at(3), call.at(2).toString()));
        } else if (call.at(2).is("LIB-VER")) {
            call.session()
                    .setLibraryVersion(
                            ClientNames.requireValid(call.at(3), call.at(2).toString()));
        } else {
            throw CommandException.error("Unrecognized option '" + call.at(2) + "'");
        }
        call.reply().ok();
    }

    final Command clientKill = runs(
                    "client|kill [ip-port] " + ClientFilter.CRITERIA_SYNTAX, ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Closes connections.")
            .since("2.4.0", "O(N) where N is the number of clients")
            .arity(-3)
            .by(this::clientKill);

    /// With an address, replies with OK, or with an error if no client has it; with filters, replies with the number of
    /// clients that match all of them.
    void clientKill(Call call) {
        if (call.count() == 3) {
            var address = call.at(2).toString();
            var targetSession = sessions.all().stream()
                    .filter(session -> session.connection().remoteAddress().equals(address))
                    .findFirst()
                    .orElseThrow(() -> CommandException.error("No such client"));
            killClient(targetSession, call.session());
            call.reply().ok();
            return;
        }
        var filter = ClientFilter.forClientKill(call, users, databaseCount);
        int killedCount = 0;
        for (var session : sessions.all()) {
            if (filter.matches(session)) {
                killClient(session, call.session());
                killedCount++;
            }
        }
        call.reply().integer(killedCount);
    }

    final Command clientUnblock = runs(
                    "client|unblock client-id:integer [TIMEOUT|ERROR]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Unblocks a client that waits in a blocking command.")
            .since("5.0.0", "O(log N) where N is the number of clients")
            .by(this::clientUnblock);

    /// Replies with 1, or with 0 if the client is not blocked. The blocked client gets the reply for a timeout; with
    /// ERROR, an error.
    void clientUnblock(Call call) {
        if (call.count() > 4 && !call.dialect().has(Behavior.CLIENT_IGNORES_EXTRA_ARGUMENTS)) {
            throw CommandException.error(
                    "unknown subcommand or wrong number of arguments for '" + call.at(1) + "'. Try CLIENT HELP.");
        }
        boolean repliesWithError = call.count() == 4 && call.at(3).is("ERROR");
        if (call.count() == 4 && !repliesWithError && !call.at(3).is("TIMEOUT")) {
            throw CommandException.error("CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        }
        var session = sessions.find(call.longAt(2));
        var currentWait = session == null ? null : session.currentWait();
        boolean wasUnblocked = currentWait != null
                && currentWait.tryUnblock(repliesWithError ? CommandException.UNBLOCKED_BY_CLIENT : null);
        call.reply().integer(wasUnblocked ? 1 : 0);
    }

    private void killClient(Session session, Session caller) {
        if (session == caller) {
            session.markClosing();
        } else {
            sessions.kill(session);
        }
    }

    final Command clientReply = runs("client|reply <ON|OFF|SKIP>", NOSCRIPT, LOADING, STALE)
            .does("Switches replies to this client on or off.")
            .since("3.2.0", "O(1)")
            .by(this::clientReply);

    /// Replies with OK for ON; OFF and SKIP have no reply. SKIP also suppresses the reply to the next command.
    void clientReply(Call call) {
        if (call.at(2).is("ON")) {
            call.session().options().setReplyMode(ClientOptions.ReplyMode.ON);
            call.reply().ok();
        } else if (call.at(2).is("OFF")) {
            call.session().options().setReplyMode(ClientOptions.ReplyMode.OFF);
        } else if (!call.at(2).is("SKIP")) {
            throw SYNTAX;
        } else if (call.session().options().replyMode() != ClientOptions.ReplyMode.OFF) {
            call.session().options().setReplyMode(ClientOptions.ReplyMode.SKIP_NEXT);
        }
    }

    final Command clientNoEvict = runs("client|no-evict <ON|OFF>", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Keeps this connection when clients are closed to save memory.")
            .since("7.0.0", "O(1)")
            .by(this::clientNoEvict);

    /// Replies with OK.
    void clientNoEvict(Call call) {
        call.session().options().setNoEvict(parseOnOff(call));
        call.reply().ok();
    }

    final Command clientStrict = runs("client|strict <ON|OFF>", NOSCRIPT, LOADING, STALE)
            .does("Decides whether replies to this connection wait for replicas, with strict replication.")
            .since("7.2.0", "O(1)")
            .by(this::clientStrict);

    /// Replies with OK.
    void clientStrict(Call call) {
        call.session().replyDependencies().setUsesStrictMode(parseOnOff(call));
        call.reply().ok();
    }

    final Command clientNoTouch = runs("client|no-touch <ON|OFF>", NOSCRIPT, LOADING, STALE)
            .does("Decides whether commands of this connection update the last access time of keys.")
            .since("7.2.0", "O(1)")
            .by(this::clientNoTouch);

    /// Replies with OK.
    void clientNoTouch(Call call) {
        call.session().options().setNoTouch(parseOnOff(call));
        call.reply().ok();
    }

    final Command clientCapa = runs("client|capa capability [capability ...]", NOSCRIPT, LOADING, STALE)
            .does("Announces the capabilities of the client.")
            .since("8.0.0", "O(1)")
            .by(this::clientCapa);

    /// Replies with OK; unknown capabilities are ignored.
    void clientCapa(Call call) {
        for (int i = 2; i < call.count(); i++) {
            if (call.at(i).is("redirect")) {
                call.session().options().setFollowsRedirects(true);
            }
        }
        call.reply().ok();
    }

    final Command clientImportSource = runs("client|import-source <ON|OFF>", NOSCRIPT, LOADING, STALE)
            .does("Marks this connection as an import that copies data from another server.")
            .since("8.1.0", "O(1)")
            .by(this::clientImportSource);

    /// Replies with OK. The commands of this connection treat no key as expired, because the server from which they
    /// come decides when keys are deleted.
    void clientImportSource(Call call) {
        if (!call.at(2).is("OFF") && !isInImportMode.getAsBoolean()) {
            throw CommandException.error("Server is not in import mode");
        }
        call.session().options().setImportSource(parseOnOff(call));
        call.reply().ok();
    }

    private static boolean parseOnOff(Call call) {
        if (!call.at(2).is("ON") && !call.at(2).is("OFF")) {
            throw SYNTAX;
        }
        return call.at(2).is("ON");
    }

    final Command clientHelp = runs("client|help", LOADING, STALE)
            .does("Explains the subcommands.")
            .since("5.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
