package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.NamePattern;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Type;
import io.redpoll.node.store.Visitor;
import io.redpoll.platform.bytes.Slice;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// SCAN, KEYS and RANDOMKEY, which look at all keys of a database. They take the slots' locks themselves, one at a
/// time, so that other commands can run meanwhile.
public final class ScanCommands implements Family {
    /// How many keys KEYS looks at before it releases its lock.
    private static final int KEYS_PER_BATCH = 1000;

    private static final int STEPS_PER_KEY = 2;

    static final int ANY_TYPE = -2;
    private static final int UNKNOWN_TYPE = -3;

    final Command scan = reads("scan cursor [MATCH pattern] [COUNT count:integer] [TYPE type]")
            .does("Iterates over the keys of the database.")
            .since("2.8.0", "O(1) for each call, O(N) for all keys")
            .tips("nondeterministic_output", "request_policy:special", "response_policy:special")
            .by(this::scan);

    /// Replies with the next cursor, 0 at the end, and an array of keys. A key that exists during the whole scan is
    /// returned at least once.
    void scan(Call call) {
        int[] typeFilter = {ANY_TYPE};
        var options = ScanOptions.parse(call, 1, option -> {
            boolean isType = option.is("TYPE") && option.hasArgumentsLeft(1);
            if (isType) {
                typeFilter[0] = parseTypeFilter(call, option.value());
            }
            return isType;
        });
        var reply = call.reply();
        int replyStartIndex = reply.size();
        var keyFilter = new Filter(call, options.pattern(), typeFilter[0], reply::bulk);
        long nextCursor = call.keys().scan(options.cursor(), options.count(), keyFilter);
        reply.insertArrayHeader(replyStartIndex, keyFilter.matchCount);
        reply.insertBulk(replyStartIndex, call.scratch(Long.toUnsignedString(nextCursor)));
        reply.insertArrayHeader(replyStartIndex, 2);
    }

    /// The type code for a type name. An unknown name gets a code that matches no key.
    static int parseTypeFilter(Call call, Slice name) {
        if (call.dialect().has(Behavior.SCAN_REFUSES_UNKNOWN_TYPE) && Type.findByName(name) == Type.NONE) {
            throw CommandException.quoting("ERR unknown type name '%s'", name);
        }
        int type = Type.findByName(name);
        return type == Type.NONE ? UNKNOWN_TYPE : type;
    }

    final Command keys = reads("keys pattern")
            .does("Returns all keys whose names match a pattern.")
            .since("1.0.0", "O(N) where N is the number of keys of the database")
            .tips("request_policy:all_shards", "nondeterministic_output_order")
            .extraCategories(Category.DANGEROUS)
            .by(this::keys);

    /// Replies with an array of keys, in no order.
    void keys(Call call) {
        call.expectWork(STEPS_PER_KEY * call.keys().count());
        var reply = call.reply();
        int replyStartIndex = reply.size();
        var keyFilter = new Filter(call, new NamePattern(call, call.at(1), false), ANY_TYPE, reply::bulk);
        long cursor = 0;
        do {
            cursor = call.keys().scan(cursor, KEYS_PER_BATCH, keyFilter);
        } while (cursor != 0);
        reply.insertArrayHeader(replyStartIndex, keyFilter.matchCount);
    }

    final Command randomkey = reads("randomkey")
            .does("Returns a random key.")
            .since("1.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:special", "nondeterministic_output")
            .by(this::randomkey);

    /// Replies with the name; nil if there is no key.
    void randomkey(Call call) {
        if (!call.keys().visitRandomKey((key, type) -> call.reply().bulk(key))) {
            call.reply().nil();
        }
    }

    /// Passes on the keys that match the options.
    static final class Filter implements Visitor {
        private final Call call;
        private final @Nullable NamePattern pattern;
        private final int wantedType;
        private final Consumer<Slice> matchConsumer;
        private long scannedBytes;
        private int matchCount;

        Filter(Call call, @Nullable NamePattern pattern, int wantedType, Consumer<Slice> matchConsumer) {
            this.call = call;
            this.pattern = pattern;
            this.wantedType = wantedType;
            this.matchConsumer = matchConsumer;
        }

        /// How many keys were passed on.
        int matchCount() {
            return matchCount;
        }

        @Override
        public void visit(Slice key, int type) {
            scannedBytes += key.length();
            call.expectBytesCopied(scannedBytes);
            if ((wantedType == ANY_TYPE || wantedType == type) && (pattern == null || pattern.matches(key))) {
                matchConsumer.accept(key);
                matchCount++;
            }
        }
    }
}
