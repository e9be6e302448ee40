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
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Hashes;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;

/// Times to live of single fields of a hash.
///
/// An expired field is never returned, even if it has not been removed yet. A field that gets an expiry time in the
/// past is deleted, which is journalled as HDEL.
public final class HashExpiryCommands implements Family {
    private static final int FIRST_CONDITION_INDEX = 3;
    private static final int CONDITIONS_MAX = 4;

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
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        long expiresAtMs = toFieldExpiryMs(call, call.longAt(2), form);
        int fieldsKeywordIndex = indexAfterConditions(call);
        int firstFieldIndex =
                parseFirstFieldIndex(call, fieldsKeywordIndex, CommandException.NUMFIELDS_TO_EXPIRE_NOT_POSITIVE);
        reserveMemoryForValueCopies(call, firstFieldIndex, expiresAtMs);
        var changedFields = new Changed(call, firstFieldIndex);
        call.reply().array(call.count() - firstFieldIndex);
        for (int i = firstFieldIndex; i < call.count(); i++) {
            long currentExpiryMs = hash.expiresAt(call.at(i));
            if (currentExpiryMs == REPLY_NO_FIELD) {
                call.reply().integer(REPLY_NO_FIELD);
            } else if (!allConditionsHold(call, fieldsKeywordIndex, currentExpiryMs, expiresAtMs)) {
                call.reply().integer(0);
            } else {
                changedFields.add(i);
                call.reply().integer(expireOrDeleteField(call, hash, call.at(i), expiresAtMs) ? 1 : REPLY_DELETED);
            }
        }
        changedFields.journalAndNotifyExpiry(hash, expiresAtMs);
    }

    /// The index after the conditions. A client may give one, but a Valkey master passes on several, such as XX GT.
    private static int indexAfterConditions(Call call) {
        int endIndex = Math.min(call.count(), FIRST_CONDITION_INDEX + (call.cannotBeRefused() ? CONDITIONS_MAX : 1));
        int index = FIRST_CONDITION_INDEX;
        while (index < endIndex && isCondition(call.at(index))) {
            index++;
        }
        return index;
    }

    private static boolean isCondition(Slice word) {
        return word.is("NX") || word.is("XX") || word.is("GT") || word.is("LT");
    }

    private static boolean allConditionsHold(
            Call call, int fieldsKeywordIndex, long currentExpiryMs, long newExpiryMs) {
        for (int i = FIRST_CONDITION_INDEX; i < fieldsKeywordIndex; i++) {
            if (!conditionHolds(call.at(i), currentExpiryMs, newExpiryMs)) {
                return false;
            }
        }
        return true;
    }

    /// Reserves memory for the fields from `firstFieldIndex` on: a value is copied when it gets or loses its
    /// expiry time.
    private static void reserveMemoryForValueCopies(Call call, int firstFieldIndex, long expiresAtMs) {
        var hash = call.hashes();
        long copiedBytes = 0;
        for (int i = firstFieldIndex; i < call.count(); i++) {
            boolean isCopied = (hash.expiresAt(call.at(i)) == Strings.NO_EXPIRY) != (expiresAtMs == Strings.NO_EXPIRY);
            var value = isCopied ? hash.get(call.at(i)) : null;
            copiedBytes += value == null ? 0 : value.length();
        }
        call.memory().reserveOffHeap(copiedBytes);
    }

    /// @param currentExpiryMs the field's current expiry time; [Strings#NO_EXPIRY] counts as later than any time
    private static boolean conditionHolds(Slice condition, long currentExpiryMs, long newExpiryMs) {
        boolean hasExpiry = currentExpiryMs != Strings.NO_EXPIRY;
        if (condition.is("NX")) {
            return !hasExpiry;
        }
        if (condition.is("LT")) {
            return !hasExpiry || newExpiryMs < currentExpiryMs;
        }
        return hasExpiry && (condition.is("XX") || newExpiryMs > currentExpiryMs);
    }

    /// Sets the expiry time of an existing field, or deletes the field if the time is in the past. Returns whether the
    /// field now expires.
    static boolean expireOrDeleteField(Call call, Hashes hash, Slice field, long expiresAtMs) {
        if (expiresAtMs <= call.nowMs()) {
            hash.remove(field);
            return false;
        }
        hash.expireAt(field, expiresAtMs);
        return true;
    }

    final Command httl = reads("httl key" + FIELDS_SYNTAX, FAST)
            .does("Returns the remaining time to live of hash fields in seconds.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .tips("nondeterministic_output")
            .by(this::httl);

    /// Replies with an array: for each field the seconds, rounded up; -1 if it does not expire, -2 if there is none.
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
        var hash = call.hashes();
        hash.open(call.at(1));
        int firstFieldIndex = parseFirstFieldIndex(call, 2, CommandException.NUMFIELDS_NOT_POSITIVE);
        call.reply().array(call.count() - firstFieldIndex);
        for (int i = firstFieldIndex; i < call.count(); i++) {
            long expiresAtMs = hash.expiresAt(call.at(i));
            call.reply()
                    .integer(expiresAtMs < 0 ? expiresAtMs : Math.ceilDiv(Math.max(0, expiresAtMs - originMs), unitMs));
        }
    }

    final Command hpersist = writes("hpersist key" + FIELDS_SYNTAX, FAST)
            .does("Removes the expiry time of hash fields.")
            .since("7.4.0", PER_FIELD_COMPLEXITY)
            .by(this::hpersist);

    /// Replies with an array: for each field 1, or -1 if it had no expiry time, or -2 if there is no such field.
    void hpersist(Call call) {
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        int firstFieldIndex = parseFirstFieldIndex(call, 2, CommandException.NUMFIELDS_NOT_POSITIVE);
        reserveMemoryForValueCopies(call, firstFieldIndex, Strings.NO_EXPIRY);
        call.reply().array(call.count() - firstFieldIndex);
        for (int i = firstFieldIndex; i < call.count(); i++) {
            long currentExpiryMs = hash.expiresAt(call.at(i));
            call.reply().integer(hash.persist(call.at(i)) ? 1 : currentExpiryMs);
        }
        hash.finishChanges(Event.HPERSIST);
    }

    final Command hgetex = writes("hgetex key [" + EXPIRY_SYNTAX + "|PERSIST]" + FIELDS_SYNTAX, FAST)
            .does("Returns the values of hash fields, and sets or removes their expiry time.")
            .since("8.0.0", PER_FIELD_COMPLEXITY)
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::hgetex);

    /// Replies with an array: for each field its value, or nil. Journalled as HPEXPIREAT or HPERSIST of the changed
    /// fields.
    void hgetex(Call call) {
        var hash = call.hashes();
        hash.openForWrite(call.at(1));
        var option = call.optionsFrom(2);
        option.next();
        boolean isPersist = option.is("PERSIST");
        boolean hasExpiry = ExpiryParser.isExpiryOption(option);
        long expiresAtMs = hasExpiry ? parseExpiryMs(call, option) : Strings.NO_EXPIRY;
        int firstFieldIndex =
                parseFirstFieldIndex(call, isPersist ? 3 : hasExpiry ? 4 : 2, CommandException.NUMFIELDS_NOT_POSITIVE);
        if (hasExpiry) {
            call.requireMemory(0);
        }
        HashCommands.expectValuesReplySize(call, hash, firstFieldIndex);
        if (hasExpiry || isPersist) {
            reserveMemoryForValueCopies(call, firstFieldIndex, expiresAtMs);
        }
        var changedFields = new Changed(call, firstFieldIndex);
        call.reply().array(call.count() - firstFieldIndex);
        for (int i = firstFieldIndex; i < call.count(); i++) {
            HashCommands.replyValue(call, hash, call.at(i));
            if (isPersist && hash.persist(call.at(i))) {
                changedFields.add(i);
            } else if (hasExpiry && hash.has(call.at(i))) {
                expireOrDeleteField(call, hash, call.at(i), expiresAtMs);
                changedFields.add(i);
            }
        }
        if (hasExpiry) {
            changedFields.journalAndNotifyExpiry(hash, expiresAtMs);
        } else {
            changedFields.journalAndNotify(hash, JournalKeywords.HPERSIST, Event.HPERSIST);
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
        var arguments = new HsetexArguments(call);
        var hash = call.hashes();
        boolean keyExists = hash.openForWrite(call.at(1));
        boolean conditionHolds = arguments.conditionHolds(hash, keyExists);
        if (conditionHolds) {
            arguments.setFields(hash);
        }
        call.reply().integer(conditionHolds ? 1 : 0);
    }

    /// The index of the first field: after FIELDS, which is at `index`, and the number of fields.
    ///
    /// @throws CommandException if these are missing, or the number does not match the arguments
    static int parseFirstFieldIndex(Call call, int index, CommandException errorIfNotPositive) {
        if (index >= call.count() || !call.at(index).is("FIELDS")) {
            throw CommandException.FIELDS_KEYWORD_MISSING;
        }
        if (index + 1 == call.count()) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var numfields = call.at(index + 1);
        if (!numfields.isLong() || numfields.toLong() < 1) {
            throw errorIfNotPositive;
        }
        if (numfields.toLong() != call.count() - index - 2) {
            throw CommandException.NUMFIELDS_MISMATCH;
        }
        return index + 2;
    }

    /// The time given by the current option (EX, PX, EXAT, PXAT) and the argument after it.
    static long parseExpiryMs(Call call, Options options) {
        var form = ExpiryForm.fromCurrentOption(options);
        if (!options.hasArgumentsLeft(1)) {
            throw CommandException.MISSING_EXPIRE;
        }
        return toFieldExpiryMs(call, options.nextLong(), form);
    }

    /// Milliseconds since 1970.
    private static long toFieldExpiryMs(Call call, long timeValue, ExpiryForm form) {
        if (timeValue < 0) {
            throw CommandException.NEGATIVE_EXPIRE;
        }
        long expiresAtMs = ExpiryParser.toUnixMs(call, timeValue, form);
        if (expiresAtMs > Hashes.FIELD_EXPIRY_MS_MAX && !call.cannotBeRefused()) {
            throw CommandException.invalidExpireTime(call.command().name);
        }
        return Math.min(expiresAtMs, Hashes.FIELD_EXPIRY_MS_MAX); // Valkey allows later times than Redis
    }

    /// The fields that a call changed, as they are journalled.
    private static final class Changed {
        private final Call call;
        private final int[] argumentIndexes;
        private int changedCount;

        Changed(Call call, int firstFieldIndex) {
            this.call = call;
            this.argumentIndexes = new int[call.count() - firstFieldIndex];
        }

        void add(int argumentIndex) {
            argumentIndexes[changedCount++] = argumentIndex;
        }

        /// Journals and reports that the fields were given an expiry time, or were deleted if that time has passed.
        void journalAndNotifyExpiry(Hashes hash, long expiresAtMs) {
            if (expiresAtMs <= call.nowMs()) {
                journalAndNotify(hash, JournalKeywords.HDEL, Event.HDEL);
            } else {
                journalAndNotify(hash, JournalKeywords.HPEXPIREAT, Event.HEXPIRE, expiresAtMs);
            }
        }

        void journalAndNotify(Hashes hash, Slice command, Event event) {
            journalAndNotify(hash, command, event, Strings.NO_EXPIRY);
        }

        private void journalAndNotify(Hashes hash, Slice command, Event event, long expiresAtMs) {
            if (changedCount == 0) {
                return;
            }
            hash.finishChanges(event);
            boolean hasExpiry = expiresAtMs != Strings.NO_EXPIRY;
            boolean hasFieldsKeyword = event != Event.HDEL;
            var journalRecord = call.journalAs(2 + (hasExpiry ? 1 : 0) + (hasFieldsKeyword ? 2 : 0) + changedCount);
            journalRecord.bulk(command);
            journalRecord.bulk(call.at(1));
            if (hasExpiry) {
                journalRecord.bulk(expiresAtMs);
            }
            if (hasFieldsKeyword) {
                journalRecord.bulk(JournalKeywords.FIELDS);
                journalRecord.bulk(changedCount);
            }
            for (int i = 0; i < changedCount; i++) {
                journalRecord.bulk(call.at(argumentIndexes[i]));
            }
        }
    }
}
