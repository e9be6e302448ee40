package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.Hashes;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;

/// Times to live of single fields of a hash.
///
/// An expired field is never returned, even if it has not been removed yet. A field that gets an expiry time in the
/// past is deleted, which is journalled as HDEL.
public final class HashExpiryCommands implements Family {

    private static final String EXPIRY_SYNTAX =
            "EX seconds|PX milliseconds|EXAT unix-time-seconds|PXAT unix-time-milliseconds";
    private static final String CONDITION_SYNTAX = " [NX|XX|GT|LT]";
    private static final String FIELDS_SYNTAX = " FIELDS numfields:integer field [field ...]";
    private static final String PER_FIELD_COMPLEXITY = "O(N) where N is the number of fields";

    private static final long REPLY_NO_FIELD = -2;
    private static final long REPLY_DELETED = 2;

    @Override
    public Group group() {
        return Group.HASH;
    }

    final Command hexpire = writes("hexpire key seconds:integer" + CONDITION_SYNTAX + FIELDS_SYNTAX, GROWS, FAST)
            .does("Sets the time to live of hash fields in seconds.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hexpire);

    /// Replies with an array with a number for each field: 1 if the time was set, 0 if the condition does not hold,
    /// 2 if the field was deleted because the time is in the past, -2 if there is no such field. Journalled as
    /// HPEXPIREAT of the fields that now expire.
    void hexpire(Call call) {
        setFieldExpiries(call, ExpiryForm.EX);
    }

    final Command hpexpire = writes("hpexpire key milliseconds:integer" + CONDITION_SYNTAX + FIELDS_SYNTAX, GROWS, FAST)
            .does("Sets the time to live of hash fields in milliseconds.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hpexpire);

    /// Like [#hexpire(Call)].
    void hpexpire(Call call) {
        setFieldExpiries(call, ExpiryForm.PX);
    }

    final Command hexpireat = writes(
                    "hexpireat key unix-time-seconds:unix-time" + CONDITION_SYNTAX + FIELDS_SYNTAX, GROWS, FAST)
            .does("Sets the expiry time of hash fields, in seconds since 1970.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hexpireat);

    /// Like [#hexpire(Call)].
    void hexpireat(Call call) {
        setFieldExpiries(call, ExpiryForm.EXAT);
    }

    final Command hpexpireat = writes(
                    "hpexpireat key unix-time-milliseconds:unix-time" + CONDITION_SYNTAX + FIELDS_SYNTAX, GROWS, FAST)
            .does("Sets the expiry time of hash fields, in milliseconds since 1970.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hpexpireat);

    /// Like [#hexpire(Call)].
    void hpexpireat(Call call) {
        setFieldExpiries(call, ExpiryForm.PXAT);
    }

    private static void setFieldExpiries(Call call, ExpiryForm form) {
        var syntax = FieldSyntax.of(call);
        var arguments = syntax.parseHexpire(call, form);
        long expiresAtMs = syntax.expiresAtMs(call, arguments);
        var fields = arguments.fields();
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        reserveMemoryForValueCopies(call, fields, expiresAtMs);
        var changedFields = new ChangedFields(fields);
        call.reply().array(fields.count());
        for (int i = 0; i < fields.count(); i++) {
            long currentExpiryMs = hash.expiresAt(fields.name(i));
            if (currentExpiryMs == REPLY_NO_FIELD) {
                call.reply().integer(REPLY_NO_FIELD);
            } else if (!conditionsHold(arguments, currentExpiryMs, expiresAtMs)) {
                call.reply().integer(0);
            } else {
                changedFields.add(i);
                call.reply().integer(expireOrDeleteField(call, fields.name(i), expiresAtMs) ? 1 : REPLY_DELETED);
            }
        }
        finishExpiryChanges(call, changedFields, expiresAtMs);
    }

    /// Reserves memory for the values of the fields: a value is copied when it gets or loses its expiry time.
    private static void reserveMemoryForValueCopies(Call call, FieldRange fields, long expiresAtMs) {
        var hash = call.hashes();
        long copiedBytes = 0;
        for (int i = 0; i < fields.count(); i++) {
            boolean isCopied =
                    (hash.expiresAt(fields.name(i)) == Strings.NO_EXPIRY) != (expiresAtMs == Strings.NO_EXPIRY);
            var value = isCopied ? hash.get(fields.name(i)) : null;
            copiedBytes += value == null ? 0 : value.length();
        }
        call.memory().reserveOffHeap(copiedBytes);
    }

    /// @param currentExpiryMs the field's current expiry time; [Strings#NO_EXPIRY] counts as later than any time
    private static boolean conditionsHold(FieldArguments arguments, long currentExpiryMs, long newExpiryMs) {
        if (currentExpiryMs == Strings.NO_EXPIRY) {
            return !arguments.has(FieldOption.XX) && !arguments.has(FieldOption.GT);
        }
        return !arguments.has(FieldOption.NX)
                && (!arguments.has(FieldOption.GT) || newExpiryMs > currentExpiryMs)
                && (!arguments.has(FieldOption.LT) || newExpiryMs < currentExpiryMs);
    }

    /// Sets the expiry time of an existing field, or deletes the field if the time is in the past. Returns whether the
    /// field now expires.
    private static boolean expireOrDeleteField(Call call, Slice field, long expiresAtMs) {
        if (expiresAtMs <= call.nowMs()) {
            call.hashes().removeForPastTime(field);
            return false;
        }
        call.hashes().expireAt(field, expiresAtMs);
        return true;
    }

    /// Reports and journals that fields were given an expiry time, or were deleted if that time has passed.
    private static void finishExpiryChanges(Call call, FieldNames changedFields, long expiresAtMs) {
        if (changedFields.count() == 0) {
            return;
        }
        if (expiresAtMs <= call.nowMs()) {
            call.hashes().finishChanges(eventForPastTime(call), changedFields);
            journalHdel(call, changedFields);
            return;
        }
        call.hashes().finishChanges(Event.HEXPIRE, changedFields);
        var journalRecord = call.journalAs(5 + changedFields.count());
        journalRecord.bulk(JournalKeywords.HPEXPIREAT);
        journalRecord.bulk(call.at(1));
        journalRecord.bulk(expiresAtMs);
        journalCountedNames(call, changedFields);
    }

    private static Event eventForPastTime(Call call) {
        return call.dialect().has(Behavior.PAST_TIME_EXPIRES) ? Event.HEXPIRED : Event.HDEL;
    }

    private static void journalHdel(Call call, FieldNames fields) {
        call.journalAs(2 + fields.count()).bulk(JournalKeywords.HDEL);
        call.journalRecord().bulk(call.at(1));
        journalNames(call, fields);
    }

    private static void journalCountedNames(Call call, FieldNames fields) {
        call.journalRecord().bulk(JournalKeywords.FIELDS);
        call.journalRecord().bulk(fields.count());
        journalNames(call, fields);
    }

    private static void journalNames(Call call, FieldNames fields) {
        for (int i = 0; i < fields.count(); i++) {
            call.journalRecord().bulk(fields.name(i));
        }
    }

    final Command httl = reads("httl key" + FIELDS_SYNTAX, FAST)
            .does("Returns the remaining time to live of hash fields in seconds.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .tips("nondeterministic_output")
            .by(this::httl);

    /// Replies with an array: for each field the whole seconds; -1 if it does not expire, -2 if there is none.
    void httl(Call call) {
        replyExpiryTimes(call, call.nowOrWallClockMs(), 1000);
    }

    final Command hpttl = reads("hpttl key" + FIELDS_SYNTAX, FAST)
            .does("Returns the remaining time to live of hash fields in milliseconds.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .tips("nondeterministic_output")
            .by(this::hpttl);

    /// Like [#httl(Call)], in milliseconds.
    void hpttl(Call call) {
        replyExpiryTimes(call, call.nowOrWallClockMs(), 1);
    }

    final Command hexpiretime = reads("hexpiretime key" + FIELDS_SYNTAX, FAST)
            .does("Returns the expiry time of hash fields, in seconds since 1970.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hexpiretime);

    /// Like [#httl(Call)], in seconds since 1970.
    void hexpiretime(Call call) {
        replyExpiryTimes(call, 0, 1000);
    }

    final Command hpexpiretime = reads("hpexpiretime key" + FIELDS_SYNTAX, FAST)
            .does("Returns the expiry time of hash fields, in milliseconds since 1970.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hpexpiretime);

    /// Like [#httl(Call)], in milliseconds since 1970.
    void hpexpiretime(Call call) {
        replyExpiryTimes(call, 0, 1);
    }

    private static void replyExpiryTimes(Call call, long originMs, int unitMs) {
        var fields = FieldSyntax.of(call).parseFields(call);
        var hash = call.hashes();
        hash.open(call.at(1));
        int roundingMs = call.dialect().has(Behavior.FIELD_TIMES_ARE_ROUNDED) ? unitMs / 2 : unitMs - 1;
        call.reply().array(fields.count());
        for (int i = 0; i < fields.count(); i++) {
            long expiresAtMs = hash.expiresAt(fields.name(i));
            long timeMs = Math.max(0, expiresAtMs - originMs);
            call.reply().integer(expiresAtMs < 0 ? expiresAtMs : (timeMs + roundingMs) / unitMs);
        }
    }

    final Command hpersist = writes("hpersist key" + FIELDS_SYNTAX, FAST)
            .does("Removes the expiry time of hash fields.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hpersist);

    /// Replies with an array: for each field 1, or -1 if it had no expiry time, or -2 if there is no such field.
    void hpersist(Call call) {
        var fields = FieldSyntax.of(call).parseFields(call);
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        reserveMemoryForValueCopies(call, fields, Strings.NO_EXPIRY);
        var changedFields = new ChangedFields(fields);
        call.reply().array(fields.count());
        for (int i = 0; i < fields.count(); i++) {
            if (hash.persist(fields.name(i))) {
                changedFields.add(i);
                call.reply().integer(1);
            } else {
                call.reply().integer(hash.expiresAt(fields.name(i)));
            }
        }
        hash.finishChanges(Event.HPERSIST, changedFields);
    }

    final Command hgetex = writes("hgetex key [" + EXPIRY_SYNTAX + "|PERSIST]" + FIELDS_SYNTAX, FAST)
            .does("Returns the values of hash fields, and sets or removes their expiry time.")
            .since("8.0.0", PER_FIELD_COMPLEXITY)
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::hgetex);

    /// Replies with an array: for each field its value, or nil. Journalled as HPEXPIREAT or HPERSIST of the changed
    /// fields.
    void hgetex(Call call) {
        var syntax = FieldSyntax.of(call);
        var arguments = syntax.parseHgetex(call);
        var fields = arguments.fields();
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        long expiresAtMs = syntax.expiresAtMs(call, arguments);
        boolean hasExpiry = expiresAtMs != Strings.NO_EXPIRY;
        boolean isPersist = arguments.has(FieldOption.PERSIST);
        if (hasExpiry) {
            call.requireMemory(0);
        }
        HashCommands.expectValuesReplySize(call, hash, fields);
        if (hasExpiry || isPersist) {
            reserveMemoryForValueCopies(call, fields, expiresAtMs);
        }
        var changedFields = new ChangedFields(fields);
        call.reply().array(fields.count());
        for (int i = 0; i < fields.count(); i++) {
            HashCommands.replyValue(call, hash, fields.name(i));
            if (isPersist && hash.persist(fields.name(i))) {
                changedFields.add(i);
            } else if (hasExpiry && hash.has(fields.name(i))) {
                expireOrDeleteField(call, fields.name(i), expiresAtMs);
                changedFields.add(i);
            }
        }
        if (hasExpiry) {
            finishExpiryChanges(call, changedFields, expiresAtMs);
        } else if (changedFields.count() > 0) {
            hash.finishChanges(Event.HPERSIST, changedFields);
            call.journalAs(4 + changedFields.count()).bulk(JournalKeywords.HPERSIST);
            call.journalRecord().bulk(call.at(1));
            journalCountedNames(call, changedFields);
        }
    }

    final Command hsetex = writes(
                    "hsetex key [NX|XX] [FNX|FXX] [" + EXPIRY_SYNTAX
                            + "|KEEPTTL] FIELDS numfields:integer <field value> [field value ...]",
                    GROWS,
                    FAST)
            .does("Sets hash fields together with their expiry time.")
            .since("8.0.0", PER_FIELD_COMPLEXITY)
            .by(this::hsetex);

    /// Replies with 1, or with 0 if the condition did not hold: NX needs a missing key, XX an existing one; FNX
    /// needs that no field exists, FXX that all do. Journalled without the condition, and with PXAT in place of EX,
    /// PX and EXAT.
    void hsetex(Call call) {
        var syntax = FieldSyntax.of(call);
        var arguments = syntax.parseHsetex(call);
        boolean keyExists = call.hashes().openForWrite(call.at(1));
        if (arguments.has(keyExists ? FieldOption.NX : FieldOption.XX)) {
            call.reply().integer(0);
            return;
        }
        long expiresAtMs = syntax.expiresAtMs(call, arguments);
        if (!fieldConditionHolds(call.hashes(), arguments)) {
            call.reply().integer(0);
            return;
        }
        setFields(call, arguments, expiresAtMs);
        call.reply().integer(1);
    }

    private static boolean fieldConditionHolds(Hashes hash, FieldArguments arguments) {
        boolean hasCondition = arguments.has(FieldOption.FNX) || arguments.has(FieldOption.FXX);
        for (int i = 0; hasCondition && i < arguments.fields().count(); i++) {
            if (hash.has(arguments.fields().name(i)) != arguments.has(FieldOption.FXX)) {
                return false;
            }
        }
        return true;
    }

    private static void setFields(Call call, FieldArguments arguments, long expiresAtMs) {
        var hash = call.hashes();
        var fields = arguments.fields();
        boolean hasExpiry = expiresAtMs != Strings.NO_EXPIRY;
        for (int i = 0; i < fields.count(); i++) {
            if (hasExpiry || arguments.has(FieldOption.KEEPTTL)) {
                hash.putKeepingExpiry(fields.name(i), fields.value(i));
            } else {
                hash.put(fields.name(i), fields.value(i));
            }
        }
        for (int i = 0; hasExpiry && i < fields.count(); i++) {
            if (hash.has(fields.name(i))) {
                expireOrDeleteField(call, fields.name(i), expiresAtMs);
            }
        }
        boolean isInPast = hasExpiry && expiresAtMs <= call.nowMs();
        hash.reportChanges(Event.HSET, fields);
        if (hasExpiry && (!isInPast || call.dialect().has(Behavior.HSETEX_ALWAYS_SENDS_HEXPIRE))) {
            hash.reportAdditionalEvent(Event.HEXPIRE, fields);
        }
        if (isInPast) {
            hash.reportAdditionalEvent(eventForPastTime(call), fields);
            journalHdel(call, fields);
        } else {
            journalHsetex(call, arguments, expiresAtMs);
        }
        hash.removeKeyIfEmpty();
    }

    private static void journalHsetex(Call call, FieldArguments arguments, long expiresAtMs) {
        var fields = arguments.fields();
        boolean keepsExpiry = arguments.has(FieldOption.KEEPTTL);
        boolean hasExpiry = expiresAtMs != Strings.NO_EXPIRY;
        var journalRecord = call.journalAs(4 + (keepsExpiry ? 1 : 0) + (hasExpiry ? 2 : 0) + 2 * fields.count());
        journalRecord.bulk(JournalKeywords.HSETEX);
        journalRecord.bulk(call.at(1));
        if (keepsExpiry) {
            journalRecord.bulk(JournalKeywords.KEEPTTL);
        }
        if (hasExpiry) {
            journalRecord.bulk(JournalKeywords.PXAT);
            journalRecord.bulk(expiresAtMs);
        }
        journalRecord.bulk(JournalKeywords.FIELDS);
        journalRecord.bulk(fields.count());
        for (int i = fields.firstIndex(); i < fields.endIndex(); i++) {
            journalRecord.bulk(call.at(i));
        }
    }
}
