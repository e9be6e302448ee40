package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Hashes;
import io.redpoll.platform.bytes.Slice;
import java.math.BigDecimal;

/// Hashes: values by field.
public final class HashCommands implements Family {
    @Override
    public Group group() {
        return Group.HASH;
    }

    final Command hset = writes("hset key <field value> [field value ...]", GROWS, FAST)
            .does("Sets fields of a hash.")
            .since("2.0.0", "O(N) where N is the number of fields set")
            .by(this::hset);

    /// Replies with how many of the fields are new.
    void hset(Call call) {
        call.reply().integer(putFields(call));
    }

    /// Sets all fields that follow the key; returns how many are new.
    private static int putFields(Call call) {
        if (call.count() % 2 != 0) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        int createdCount = 0;
        for (int i = 2; i < call.count(); i += 2) {
            if (hash.put(call.at(i), call.at(i + 1))) {
                createdCount++;
            }
        }
        hash.finishChanges(Event.HSET, new FieldRange(call, 2, call.count() / 2 - 1, 2));
        return createdCount;
    }

    final Command hmset = writes("hmset key <field value> [field value ...]", GROWS, FAST)
            .does("Sets fields of a hash.")
            .since("2.0.0", "O(N) where N is the number of fields set")
            .by(this::hmset);

    /// Replies with OK.
    void hmset(Call call) {
        putFields(call);
        call.reply().ok();
    }

    final Command hsetnx = writes("hsetnx key field value", GROWS, FAST)
            .does("Sets a field of a hash unless it exists.")
            .since("2.0.0", "O(1)")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::hsetnx);

    /// Replies with 1, or with 0 if the field existed.
    void hsetnx(Call call) {
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        boolean isNew = !hash.has(call.at(2));
        if (isNew) {
            hash.put(call.at(2), call.at(3));
            hash.finishChanges(Event.HSET, FieldRange.afterKey(call));
        }
        call.reply().integer(isNew ? 1 : 0);
    }

    final Command hincrby = writes("hincrby key field increment", GROWS, FAST)
            .does("Adds an integer to the number in a field of a hash.")
            .since("2.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::hincrby);

    /// Replies with the sum; a missing field is 0.
    void hincrby(Call call) {
        long increment = call.longAt(3);
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        var oldValue = hash.get(call.at(2));
        if (oldValue != null && !oldValue.isLong()) {
            throw CommandException.HASH_VALUE_NOT_AN_INTEGER;
        }
        long oldNumber = oldValue == null ? 0 : oldValue.toLong();
        long sum = oldNumber + increment;
        if (((oldNumber ^ sum) & (increment ^ sum)) < 0) {
            throw CommandException.INCREMENT_OVERFLOW;
        }
        hash.putKeepingExpiry(call.at(2), call.scratch(Long.toString(sum)));
        hash.finishChanges(Event.HINCRBY, FieldRange.afterKey(call));
        call.reply().integer(sum);
    }

    final Command hincrbyfloat = writes("hincrbyfloat key field increment:double", GROWS, FAST)
            .does("Adds a decimal number to the number in a field of a hash.")
            .since("2.6.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::hincrbyfloat);

    /// Replies with the sum; a missing field is 0. Journalled as HSET of the sum, or as HSETEX if the field expires.
    void hincrbyfloat(Call call) {
        var increment = Decimal.parse(Decimal.text(call.at(3)));
        if (Decimal.isInfinite(increment)) {
            throw CommandException.VALUE_NAN_OR_INFINITY;
        }
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        var oldValue = hash.get(call.at(2));
        var sum = Decimal.sum(
                oldValue == null ? BigDecimal.ZERO : Decimal.parse(oldValue, CommandException.HASH_VALUE_NOT_A_FLOAT),
                increment);
        var sumText = call.scratch(sum);
        boolean hasExpiry = hash.expiresAt(call.at(2)) >= 0;
        hash.putKeepingExpiry(call.at(2), sumText);
        hash.finishChanges(Event.HINCRBYFLOAT, FieldRange.afterKey(call));
        call.journalAs(hasExpiry ? 7 : 4).bulk(hasExpiry ? JournalKeywords.HSETEX : JournalKeywords.HSET);
        call.journalRecord().bulk(call.at(1));
        if (hasExpiry) {
            call.journalRecord().bulk(JournalKeywords.KEEPTTL);
            call.journalRecord().bulk(JournalKeywords.FIELDS);
            call.journalRecord().bulk(1);
        }
        call.journalRecord().bulk(call.at(2));
        call.journalRecord().bulk(sumText);
        call.reply().bulk(sumText);
    }

    final Command hget = reads("hget key field", FAST)
            .does("Returns the value of a field of a hash.")
            .since("2.0.0", "O(1)")
            .by(this::hget);

    /// Replies with the value, or nil if there is no such field or no key.
    void hget(Call call) {
        var hash = call.hashes();
        hash.open(call.at(1));
        replyValue(call, hash, call.at(2));
    }

    static void replyValue(Call call, Hashes hash, Slice field) {
        var value = hash.get(field);
        if (value == null) {
            call.reply().nil();
        } else {
            if (call.command().isRead) { // another command may have expired a field before
                call.expectBytesCopied(value.length());
            }
            call.reply().bulk(value);
        }
    }

    /// Announces the size of a reply with the values of the fields. Called before the command changes the hash,
    /// because a reply that is too large is refused.
    static void expectValuesReplySize(Call call, Hashes hash, FieldRange fields) {
        long valueBytes = 0;
        for (int i = 0; i < fields.count(); i++) {
            var value = hash.get(fields.name(i));
            valueBytes += value == null ? 0 : value.length();
        }
        call.expectReplySize(valueBytes, fields.count());
    }

    final Command hgetall = reads("hgetall key")
            .does("Returns all fields of a hash with their values.")
            .since("2.0.0", "O(N) where N is the number of fields")
            .tips("nondeterministic_output_order")
            .by(this::hgetall);

    /// Replies with a map, empty if there is no key.
    void hgetall(Call call) {
        var hash = call.hashes();
        if (!hash.open(call.at(1))) {
            call.reply().map(0);
            return;
        }
        var fields = hash.elements();
        call.expectWork(2L * fields.count());
        call.reply().map(fields.count());
        while (fields.next()) {
            call.reply().bulk(fields.elementName());
            call.reply().bulk(fields.fieldValue());
        }
    }

    final Command hkeys = reads("hkeys key")
            .does("Returns all fields of a hash.")
            .since("2.0.0", "O(N) where N is the number of fields")
            .tips("nondeterministic_output_order")
            .by(this::hkeys);

    /// Replies with an array, empty if there is no key.
    void hkeys(Call call) {
        replyForEachField(call, (field, value) -> call.reply().bulk(field));
    }

    final Command hvals = reads("hvals key")
            .does("Returns all values of a hash.")
            .since("2.0.0", "O(N) where N is the number of fields")
            .tips("nondeterministic_output_order")
            .by(this::hvals);

    /// Replies with an array, empty if there is no key.
    void hvals(Call call) {
        replyForEachField(call, (field, value) -> call.reply().bulk(value));
    }

    private static void replyForEachField(Call call, Hashes.FieldVisitor visitor) {
        var hash = call.hashes();
        if (!hash.open(call.at(1))) {
            call.reply().array(0);
            return;
        }
        var fields = hash.elements();
        call.expectWork(fields.count());
        call.reply().array(fields.count());
        while (fields.next()) {
            visitor.visit(fields.elementName(), fields.fieldValue());
        }
    }

    final Command hmget = reads("hmget key field [field ...]", FAST)
            .does("Returns the values of several fields of a hash.")
            .since("2.0.0", "O(N) where N is the number of fields asked for")
            .by(this::hmget);

    /// Replies with an array: for each field its value, or nil.
    void hmget(Call call) {
        var hash = call.hashes();
        hash.open(call.at(1));
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            replyValue(call, hash, call.at(i));
        }
    }

    final Command hexists = reads("hexists key field", FAST)
            .does("Checks whether a hash has a field.")
            .since("2.0.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::hexists);

    /// Replies with 1 or 0.
    void hexists(Call call) {
        var hash = call.hashes();
        hash.open(call.at(1));
        call.reply().integer(hash.has(call.at(2)) ? 1 : 0);
    }

    final Command hstrlen = reads("hstrlen key field", FAST)
            .does("Returns the length of the value of a field of a hash.")
            .since("3.2.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::hstrlen);

    /// Replies with the number of bytes, 0 if there is no such field.
    void hstrlen(Call call) {
        var hash = call.hashes();
        hash.open(call.at(1));
        var value = hash.get(call.at(2));
        call.reply().integer(value == null ? 0 : value.length());
    }

    final Command hrandfield = reads("hrandfield key [count [WITHVALUES]]")
            .does("Returns random fields of a hash.")
            .since("6.2.0", "O(N) where N is the number of fields wanted")
            .tips("nondeterministic_output")
            .by(this::hrandfield);

    /// Replies with a field, nil if there is no key. With a count, an array of at most that many distinct fields;
    /// with a negative count, exactly that many, possibly repeated. WITHVALUES puts each value after its field, in
    /// RESP3 as a pair.
    void hrandfield(Call call) {
        var hash = call.hashes();
        if (call.count() == 2) {
            if (hash.open(call.at(1))) {
                hash.visitRandomField((field, value) -> call.reply().bulk(field));
            } else {
                call.reply().nil();
            }
            return;
        }
        boolean withValues = call.count() > 3;
        long count = RandomCount.parseAt(call, 2, withValues);
        if (call.count() > 4 || (withValues && !call.at(3).is("WITHVALUES"))) {
            throw SYNTAX;
        }
        if (!hash.open(call.at(1)) || count == 0) {
            call.reply().array(0);
            return;
        }
        Hashes.FieldVisitor replyWriter = withValues
                ? pairReplyWriter(call)
                : (field, value) -> call.reply().bulk(field);
        if (count < 0) {
            int drawCount = RandomCount.countWithRepeats(call, count);
            beginFieldsReply(call, drawCount, withValues);
            for (int i = 0; i < drawCount; i++) {
                hash.visitRandomField(replyWriter);
            }
            return;
        }
        replyDistinctFields(call, count, withValues, replyWriter);
    }

    private static void replyDistinctFields(
            Call call, long count, boolean withValues, Hashes.FieldVisitor replyWriter) {
        var hash = call.hashes();
        if (RandomCount.shouldDrawOneByOne(call, count, hash.count())) {
            int replyStartIndex = call.reply().size();
            beginFieldsReply(call, (int) count, withValues);
            try (var drawnFields = call.setBuilder().startEmpty()) {
                var draws = new DistinctDraws(drawnFields, count);
                while (draws.shouldDrawAgain()) {
                    hash.visitRandomField((field, value) -> {
                        if (draws.add(field)) {
                            replyWriter.visit(field, value);
                        }
                    });
                }
                if (draws.isComplete()) {
                    return;
                }
            }
            call.reply().truncate(replyStartIndex);
            call.expectWork(hash.count());
        }
        var choice = RandomChoice.chooseIndexes(call, hash.count(), count);
        beginFieldsReply(call, choice.chosenCount(), withValues);
        var fields = hash.elements();
        for (int i = 0; fields.next(); i++) {
            if (choice.isChosen(i)) {
                replyWriter.visit(fields.elementName(), fields.fieldValue());
            }
        }
    }

    private static void beginFieldsReply(Call call, int count, boolean withValues) {
        boolean isFlat = withValues && call.reply().protocol() < 3;
        call.reply().array(isFlat ? 2 * count : count);
    }

    private static Hashes.FieldVisitor pairReplyWriter(Call call) {
        return (field, value) -> {
            if (call.reply().protocol() >= 3) {
                call.reply().array(2);
            }
            call.reply().bulk(field);
            call.reply().bulk(value);
        };
    }

    final Command hscan = reads("hscan key cursor [MATCH pattern] [COUNT count:integer] [NOVALUES]")
            .does("Iterates over the fields of a hash.")
            .since("2.8.0", "O(1) for each call, O(N) for all fields")
            .tips("nondeterministic_output")
            .by(this::hscan);

    /// Replies with the next cursor, 0 at the end, and an array of fields, each followed by its value unless NOVALUES.
    /// A field that exists during the whole scan is returned at least once.
    void hscan(Call call) {
        var hash = call.hashes();
        ScanOptions.parseCursor(call.at(2));
        if (!hash.open(call.at(1))) {
            ElementsReply.replyEmpty(call);
            return;
        }
        boolean[] withoutValues = {false};
        var options = ScanOptions.parse(call, 2, option -> {
            withoutValues[0] |= option.is("NOVALUES");
            return option.is("NOVALUES");
        });
        var scanReply = new ElementsReply(call, options);
        Hashes.FieldVisitor replyWriter =
                withoutValues[0] ? (field, value) -> scanReply.addIfMatches(field) : scanReply::addIfMatches;
        scanReply.finishWithCursor(hash.scan(options.cursor(), options.count(), replyWriter));
    }

    final Command hlen = reads("hlen key", FAST)
            .does("Returns the number of fields of a hash.")
            .since("2.0.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::hlen);

    /// Replies with the number, 0 if there is no key.
    void hlen(Call call) {
        var hash = call.hashes();
        hash.open(call.at(1));
        call.reply().integer(hash.count());
    }

    final Command hdel = writes("hdel key field [field ...]", FAST)
            .does("Deletes fields of a hash.")
            .since("2.0.0", "O(N) where N is the number of fields to delete")
            .keyAccess(KeyAccess.DELETES)
            .by(this::hdel);

    /// Replies with the number of fields that were deleted.
    void hdel(Call call) {
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        var fields = new FieldRange(call, 2, call.count() - 2, 1);
        var deletedFields = new ChangedFields(fields);
        for (int i = 0; i < fields.count(); i++) {
            if (hash.remove(fields.name(i))) {
                deletedFields.add(i);
            }
        }
        hash.finishChanges(Event.HDEL, deletedFields);
        call.reply().integer(deletedFields.count());
    }

    final Command hgetdel = writes("hgetdel key FIELDS numfields:integer field [field ...]", FAST)
            .does("Returns the values of fields of a hash and deletes the fields.")
            .since("8.0.0", "O(N) where N is the number of fields")
            .keyAccess(KeyAccess.TAKES)
            .by(this::hgetdel);

    /// Replies with an array: for each field its value, or nil.
    void hgetdel(Call call) {
        var fields = FieldSyntax.of(call).parseFields(call);
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        expectValuesReplySize(call, hash, fields);
        var deletedFields = new ChangedFields(fields);
        call.reply().array(fields.count());
        for (int i = 0; i < fields.count(); i++) {
            replyValue(call, hash, fields.name(i));
            if (hash.remove(fields.name(i))) {
                deletedFields.add(i);
            }
        }
        hash.finishChanges(Event.HDEL, deletedFields);
    }
}
