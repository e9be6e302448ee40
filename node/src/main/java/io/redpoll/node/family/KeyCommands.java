package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.NO_SUCH_KEY;
import static io.redpoll.node.error.CommandException.SAME_SOURCE_AND_DESTINATION;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/// Commands for keys of any type.
public final class KeyCommands implements Family {
    private static final int BYTES_COPIED_PER_STEP = 50;

    private final IntSupplier databaseCount;
    private final BooleanSupplier isClusterEnabled;

    /// @param databaseCount the number of databases
    /// @param isClusterEnabled whether the node is in cluster mode, which has database 0 only
    public KeyCommands(IntSupplier databaseCount, BooleanSupplier isClusterEnabled) {
        this.databaseCount = databaseCount;
        this.isClusterEnabled = isClusterEnabled;
    }

    final Command del = writes("del key [key ...]")
            .does("Deletes keys.")
            .since("1.0.0", "O(N) where N is the number of keys; memory is freed at once")
            .tips("request_policy:multi_shard", "response_policy:agg_sum")
            .keyAccess(KeyAccess.REMOVES)
            .by(this::del);

    /// Replies with the number of keys that were deleted.
    void del(Call call) {
        int deletedCount = 0;
        for (int i = 1; i < call.count(); i++) {
            if (call.keys().delete(call.at(i))) {
                deletedCount++;
            }
        }
        call.reply().integer(deletedCount);
    }

    final Command unlink = writes("unlink key [key ...]", FAST)
            .does("Deletes keys, and frees the memory of large values in the background.")
            .since("4.0.0", "O(N) where N is the number of keys")
            .tips("request_policy:multi_shard", "response_policy:agg_sum")
            .keyAccess(KeyAccess.REMOVES)
            .by(this::unlink);

    /// Like [#del(Call)].
    void unlink(Call call) {
        del(call);
    }

    final Command exists = reads("exists key [key ...]", FAST)
            .does("Counts how many of the given keys exist.")
            .since("1.0.0", "O(N) where N is the number of keys")
            .tips("request_policy:multi_shard", "response_policy:agg_sum")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::exists);

    /// Replies with the count; a key named twice counts twice.
    void exists(Call call) {
        int foundCount = 0;
        for (int i = 1; i < call.count(); i++) {
            if (call.keys().exists(call.at(i))) {
                foundCount++;
            }
        }
        call.reply().integer(foundCount);
    }

    final Command touch = reads("touch key [key ...]", FAST)
            .does("Updates the last access time of keys, and counts those that exist.")
            .since("3.2.1", "O(N) where N is the number of keys")
            .tips("request_policy:multi_shard", "response_policy:agg_sum")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::touch);

    /// Replies with the count.
    void touch(Call call) {
        int foundCount = 0;
        for (int i = 1; i < call.count(); i++) {
            if (call.keys().touch(call.at(i))) {
                foundCount++;
            }
        }
        call.reply().integer(foundCount);
    }

    final Command type = reads("type key", FAST)
            .does("Returns the type of a key's value.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::type);

    /// Replies with the type's name; `none` if there is no key.
    void type(Call call) {
        call.reply().simple(Type.name(call.keys().type(call.at(1))));
    }

    final Command rename = writes("rename key newkey:key")
            .does("Renames a key, and overwrites the new name.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.TAKES, KeyAccess.REPLACES)
            .by(this::rename);

    /// Replies with OK.
    void rename(Call call) {
        if (!call.keys().exists(call.at(1))) {
            throw NO_SUCH_KEY;
        }
        call.keys().rename(call.at(1), call.at(2));
        call.reply().ok();
    }

    final Command renamenx = writes("renamenx key newkey:key", FAST)
            .does("Renames a key unless the new name exists.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.TAKES, KeyAccess.CREATES)
            .by(this::renamenx);

    /// Replies with 1, or with 0 if the new name exists.
    void renamenx(Call call) {
        if (!call.keys().exists(call.at(1))) {
            throw NO_SUCH_KEY;
        }
        boolean isNewNameFree = !call.keys().exists(call.at(2));
        if (isNewNameFree) {
            call.keys().rename(call.at(1), call.at(2));
        }
        call.reply().integer(isNewNameFree ? 1 : 0);
    }

    final Command copy = writes("copy source:key destination:key [DB destination-db:integer] [REPLACE]", GROWS)
            .does("Copies the value of a key to another key.")
            .since("6.2.0", "O(N) where N is the number of elements of a collection, O(1) for strings")
            .keyAccess(KeyAccess.READS, KeyAccess.REPLACES)
            .by(this::copy);

    /// Replies with 1, or with 0 if the source does not exist or, without REPLACE, if the target does.
    void copy(Call call) {
        int database = call.session().db();
        boolean replace = false;
        var options = call.optionsFrom(3);
        while (options.next()) {
            if (options.is("REPLACE")) {
                replace = true;
            } else if (options.is("DB") && options.hasArgumentsLeft(1)) {
                database = parseDatabaseIndex(call, options.value());
            } else {
                throw SYNTAX;
            }
        }
        if (database != 0 && isClusterEnabled.getAsBoolean()) {
            throw CommandException.error("Copying to another database is not allowed in cluster mode");
        }
        if (database == call.session().db() && call.at(1).sameAs(call.at(2))) {
            throw SAME_SOURCE_AND_DESTINATION;
        }
        call.expectWorkOnValue(call.at(1), BYTES_COPIED_PER_STEP);
        if (call.keys().type(call.at(1)) != Type.STRING) { // the store announces the copy of a string
            long valueBytes = call.keys().memoryUsageBytes(call.at(1), Long.MAX_VALUE);
            call.memory().reserveOffHeap(valueBytes + valueBytes / 4); // the copy of a tree may be less dense
        }
        boolean copied = (replace || !call.keys().existsIn(database, call.at(2)))
                && call.keys().copy(call.at(1), call.at(2), database);
        call.reply().integer(copied ? 1 : 0);
    }

    private void requireClusterDisabled(String command) {
        if (isClusterEnabled.getAsBoolean()) {
            throw CommandException.error(command + " is not allowed in cluster mode");
        }
    }

    private int parseDatabaseIndex(Call call, Slice indexText) {
        if (!indexText.isLong()) {
            throw CommandException.NOT_AN_INTEGER;
        }
        long number = indexText.toLong();
        if (number != (int) number) {
            throw CommandException.OUT_OF_INT32_RANGE;
        }
        if (number < 0 || number >= databaseCount.getAsInt()) {
            throw CommandException.DB_INDEX_OUT_OF_RANGE;
        }
        call.requireRoomForDatabase((int) number);
        return (int) number;
    }

    final Command move = writes("move key db:integer", FAST)
            .does("Moves a key to another database.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::move);

    /// Replies with 1, or with 0 if the key does not exist here or exists in the other database.
    void move(Call call) {
        requireClusterDisabled("MOVE");
        var indexText = call.at(2);
        if (!indexText.isLong()) {
            throw CommandException.NOT_AN_INTEGER;
        }
        int database = parseDatabaseIndex(call, indexText);
        if (database == call.session().db()) {
            throw SAME_SOURCE_AND_DESTINATION;
        }
        call.reply().integer(call.keys().moveToDatabase(call.at(1), database) ? 1 : 0);
    }

    final Command swapdb = writes("swapdb index1:integer index2:integer", FAST)
            .does("Swaps two databases.")
            .since("4.0.0", "O(N) where N is the number of slots")
            .extraCategories(Category.DANGEROUS)
            .documentedIn(Group.SERVER)
            .by(this::swapdb);

    /// Replies with OK.
    void swapdb(Call call) {
        requireClusterDisabled("SWAPDB");
        if (!call.at(1).isLong()) {
            throw CommandException.FIRST_DB_INDEX_INVALID;
        }
        if (!call.at(2).isLong()) {
            throw CommandException.SECOND_DB_INDEX_INVALID;
        }
        call.control().swapDatabases(parseDatabaseIndex(call, call.at(1)), parseDatabaseIndex(call, call.at(2)));
        call.reply().ok();
    }
}
