package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.OFFSET_OUT_OF_RANGE;
import static io.redpoll.node.error.CommandException.STRING_TOO_LONG;
import static io.redpoll.node.error.CommandException.SYNTAX;
import static io.redpoll.node.store.Strings.KEEP_EXPIRY;
import static io.redpoll.node.store.Strings.NO_EXPIRY;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.WrongTypeException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Strings: plain bytes, numbers and counters.
public final class StringCommands implements Family {
    static final String EXPIRY_SYNTAX =
            "EX seconds:integer|PX milliseconds:integer|EXAT unix-time-seconds:unix-time|PXAT"
                    + " unix-time-milliseconds:unix-time";

    /// Up to this length, padding a string with zeros is always fast, so the work is not estimated.
    private static final int SMALL_STRING_BYTES_MAX = 1 << 20;

    private final LongSupplier stringBytesMax;

    /// @param stringBytesMax the longest value that APPEND and SETRANGE may create: `proto-max-bulk-len`
    public StringCommands(LongSupplier stringBytesMax) {
        this.stringBytesMax = stringBytesMax;
    }

    @Override
    public Group group() {
        return Group.STRING;
    }

    final Command get = reads("get key", FAST)
            .does("Returns the string at a key.")
            .since("1.0.0", "O(1)")
            .by(this::get);

    /// Replies with the string, or nil if there is no key.
    void get(Call call) {
        replyValue(call, call.strings().get(call.at(1)));
    }

    /// Reads the string that a write returns.
    private static @Nullable Slice readOldValue(Call call, Slice key) {
        var value = call.strings().get(key);
        call.dataAccess().reportLookupByWrite(key, value != null);
        return value;
    }

    private static void replyValue(Call call, @Nullable Slice value) {
        if (value == null) {
            call.reply().nil();
        } else {
            call.expectReplySize(value.length(), 1);
            call.reply().bulk(value);
        }
    }

    final Command set = writes(
                    "set key value [NX|XX|IFEQ ifeq-value|IFNE ifne-value|IFDEQ ifdeq-digest|IFDNE ifdne-digest] [GET] ["
                            + EXPIRY_SYNTAX + "|KEEPTTL]",
                    GROWS)
            .does("Sets a key to a string, and replaces any former value.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .keysFoundBy(StringCommands::findSetKey)
            .by(this::set);

    /// SET reads the key only if it has GET.
    private static boolean findSetKey(Arguments call, KeyPositions keyPositions) {
        boolean reads = false;
        for (int i = 3; i < call.count(); i++) {
            reads |= call.at(i).is("GET");
        }
        keyPositions.add(1, reads ? KeyAccess.EXCHANGES : KeyAccess.REPLACES);
        return true;
    }

    /// Replies with OK, or nil if NX, XX or a comparison kept the old value; with GET, the old string or nil.
    /// Journalled with PXAT in place of EX, PX and EXAT, so that a later replay expires the key at the same moment.
    void set(Call call) {
        if (call.count() == 3) {
            call.strings().set(call.at(1), call.at(2), NO_EXPIRY);
            call.reply().ok();
            return;
        }
        setWithOptions(call);
    }

    private static void setWithOptions(Call call) {
        boolean onlyIfMissing = false;
        boolean onlyIfExists = false;
        ValueCondition condition = null;
        int expectedValueIndex = 0;
        boolean returnsOldValue = false;
        boolean keepsExpiry = false;
        int expiryOptionIndex = 0;
        var options = call.optionsFrom(3);
        while (options.next()) {
            if (options.is("NX") && !onlyIfExists && condition == null) {
                onlyIfMissing = true;
            } else if (options.is("XX") && !onlyIfMissing && condition == null) {
                onlyIfExists = true;
            } else if (ValueCondition.isConditionKeyword(options.currentArgument())
                    && !onlyIfMissing
                    && !onlyIfExists
                    && condition == null) {
                condition = ValueCondition.parse(options.currentArgument(), SYNTAX);
                options.value();
                expectedValueIndex = options.argumentIndex();
            } else if (options.is("GET")) {
                returnsOldValue = true;
            } else if (options.is("KEEPTTL") && expiryOptionIndex == 0) {
                keepsExpiry = true;
            } else if (ExpiryParser.isFirstOrSameExpiryOption(call, options, expiryOptionIndex) && !keepsExpiry) {
                expiryOptionIndex = options.argumentIndex();
                options.value();
            } else {
                throw SYNTAX;
            }
        }
        long expiresAtMs = keepsExpiry ? KEEP_EXPIRY : ExpiryParser.parseUnixMsAt(call, expiryOptionIndex);
        var key = call.at(1);
        if (returnsOldValue) {
            replyValue(call, readOldValue(call, key));
        }
        boolean isConditionUnmet = condition == null
                ? (onlyIfMissing || onlyIfExists) && call.keys().exists(key) != onlyIfExists
                : !conditionHolds(call, condition, call.at(expectedValueIndex));
        if (!isConditionUnmet) {
            setUntil(call, key, call.at(2), expiresAtMs);
        }
        if (!returnsOldValue) {
            if (isConditionUnmet) {
                call.reply().nil();
            } else {
                call.reply().ok();
            }
        }
    }

    private static boolean conditionHolds(Call call, ValueCondition condition, Slice expected) {
        var value = call.strings().get(call.at(1));
        return value == null ? condition.holdsForMissingKey() : condition.holds(value, expected);
    }

    /// Sets the value and journals the result. If the expiry time has passed, the key is deleted.
    static void setUntil(Call call, Slice key, Slice value, long expiresAtMs) {
        call.strings().set(key, value, expiresAtMs);
        if (expiresAtMs == NO_EXPIRY) {
            journalSet(call, 3, key, value);
        } else if (expiresAtMs == KEEP_EXPIRY) {
            journalKeepingExpiry(call, key, value);
        } else if (expiresAtMs <= call.nowMs()) {
            journalDelete(call, key);
        } else {
            journalSetUntil(call, key, value, expiresAtMs);
        }
    }

    static void journalSetUntil(Call call, Slice key, Slice value, long expiresAtMs) {
        journalSet(call, 5, key, value);
        call.journalRecord().bulk(JournalKeywords.PXAT);
        call.journalRecord().bulk(expiresAtMs);
    }

    static void journalKeepingExpiry(Call call, Slice key, Slice value) {
        journalSet(call, 4, key, value);
        call.journalRecord().bulk(JournalKeywords.KEEPTTL);
    }

    static void journalSet(Call call, int argumentCount, Slice key, Slice value) {
        var journalRecord = call.journalAs(argumentCount);
        journalRecord.bulk(JournalKeywords.SET);
        journalRecord.bulk(key);
        journalRecord.bulk(value);
    }

    static void journalDelete(Call call, Slice key) {
        var journalRecord = call.journalAs(2);
        journalRecord.bulk(JournalKeywords.DEL);
        journalRecord.bulk(key);
    }

    final Command setnx = writes("setnx key value", GROWS, FAST)
            .does("Sets a key to a string unless the key exists.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.CREATES)
            .by(this::setnx);

    /// Replies with 1, or 0 if there was a key.
    void setnx(Call call) {
        boolean isKeyMissing = !call.keys().exists(call.at(1));
        if (isKeyMissing) {
            call.strings().set(call.at(1), call.at(2), NO_EXPIRY);
        }
        call.reply().integer(isKeyMissing ? 1 : 0);
    }

    final Command setex = writes("setex key seconds:integer value", GROWS)
            .does("Sets a key to a string that expires after seconds.")
            .since("2.0.0", "O(1)")
            .keyAccess(KeyAccess.REPLACES)
            .by(this::setex);

    /// Replies with OK. Journalled as SET with PXAT.
    void setex(Call call) {
        long expiresAtMs = ExpiryParser.positiveToUnixMs(call, call.longAt(2), ExpiryForm.EX);
        setUntil(call, call.at(1), call.at(3), expiresAtMs);
        call.reply().ok();
    }

    final Command psetex = writes("psetex key milliseconds:integer value", GROWS)
            .does("Sets a key to a string that expires after milliseconds.")
            .since("2.6.0", "O(1)")
            .keyAccess(KeyAccess.REPLACES)
            .by(this::psetex);

    /// Replies with OK. Journalled as SET with PXAT.
    void psetex(Call call) {
        long expiresAtMs = ExpiryParser.positiveToUnixMs(call, call.longAt(2), ExpiryForm.PX);
        setUntil(call, call.at(1), call.at(3), expiresAtMs);
        call.reply().ok();
    }

    final Command getset = writes("getset key value", GROWS, FAST)
            .does("Sets a key to a string and returns the one that it replaces.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::getset);

    /// Replies with the old string, or nil if there was no key. Journalled as SET.
    void getset(Call call) {
        replyValue(call, readOldValue(call, call.at(1)));
        setUntil(call, call.at(1), call.at(2), NO_EXPIRY);
    }

    final Command getdel = writes("getdel key", FAST)
            .does("Returns the string at a key, and deletes the key.")
            .since("6.2.0", "O(1)")
            .keyAccess(KeyAccess.TAKES)
            .by(this::getdel);

    /// Replies with the string, or nil if there was no key. Journalled as DEL.
    void getdel(Call call) {
        replyValue(call, readOldValue(call, call.at(1)));
        if (call.keys().delete(call.at(1))) {
            journalDelete(call, call.at(1));
        }
    }

    final Command getex = writes("getex key [" + EXPIRY_SYNTAX + "|PERSIST]", FAST)
            .does("Returns the string at a key and sets or removes its time to live.")
            .since("6.2.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::getex);

    /// Replies with the string, or nil if there is no key. Journalled as PEXPIREAT, PERSIST, or DEL if the time has
    /// passed; not at all if nothing was changed.
    void getex(Call call) {
        boolean hasPersist = false;
        int expiryOptionIndex = 0;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("PERSIST") && expiryOptionIndex == 0) {
                hasPersist = true;
            } else if (ExpiryParser.isFirstOrSameExpiryOption(call, options, expiryOptionIndex) && !hasPersist) {
                expiryOptionIndex = options.argumentIndex();
                options.value();
            } else {
                throw SYNTAX;
            }
        }
        var key = call.at(1);
        if (call.dialect().has(Behavior.GETEX_CHECKS_TIME_FIRST)) {
            ExpiryParser.parseUnixMsAt(call, expiryOptionIndex);
        }
        var value = readOldValue(call, key);
        long expiresAtMs = value == null ? NO_EXPIRY : ExpiryParser.parseUnixMsAt(call, expiryOptionIndex);
        replyValue(call, value);
        if (hasPersist && call.keys().persist(key)) {
            var journalRecord = call.journalAs(2);
            journalRecord.bulk(JournalKeywords.PERSIST);
            journalRecord.bulk(key);
        } else if (expiresAtMs != NO_EXPIRY && call.keys().expireAt(key, expiresAtMs)) {
            ExpiryCommands.journalExpiryOrDeletion(call, key, expiresAtMs);
        }
    }

    final Command mget = reads("mget key [key ...]", FAST)
            .does("Returns the strings at several keys.")
            .since("1.0.0", "O(N) where N is the number of keys")
            .tips("request_policy:multi_shard")
            .by(this::mget);

    /// Replies with an array: for each key its string, or nil if there is no key or it has another type.
    void mget(Call call) {
        call.reply().array(call.count() - 1);
        for (int i = 1; i < call.count(); i++) {
            try {
                replyValue(call, call.strings().get(call.at(i)));
            } catch (WrongTypeException e) {
                call.reply().nil();
            }
        }
    }

    final Command mset = writes("mset key value [key value ...]", GROWS)
            .does("Sets several keys to strings, in one atomic step.")
            .since("1.0.1", "O(N) where N is the number of keys")
            .tips("request_policy:multi_shard", "response_policy:all_succeeded")
            .keyAccess(KeyAccess.REPLACES)
            .by(this::mset);

    /// Replies with OK.
    void mset(Call call) {
        requireKeyValuePairs(call);
        setAllPairs(call);
        call.reply().ok();
    }

    final Command msetnx = writes("msetnx key value [key value ...]", GROWS)
            .does("Sets several keys to strings unless one of the keys exists.")
            .since("1.0.1", "O(N) where N is the number of keys")
            .keyAccess(KeyAccess.CREATES)
            .by(this::msetnx);

    /// Replies with 1, or with 0 if one of the keys existed and nothing was done.
    void msetnx(Call call) {
        requireKeyValuePairs(call);
        for (int i = 1; i < call.count(); i += 2) {
            if (call.keys().exists(call.at(i))) {
                call.reply().integer(0);
                return;
            }
        }
        setAllPairs(call);
        call.reply().integer(1);
    }

    final Command msetex = writes(
                    "msetex numkeys key value [key value ...] [NX|XX] [" + EXPIRY_SYNTAX + "|KEEPTTL]", GROWS)
            .does("Sets several keys to strings with a common expiry time.")
            .since("8.4.0", "O(N) where N is the number of keys")
            .tips("request_policy:multi_shard", "response_policy:all_succeeded")
            .keyAccess(KeyAccess.REPLACES)
            .by(this::msetex);

    /// Replies with 1, or with 0 if nothing was done, because with NX one of the keys existed, or with XX one was
    /// missing. Journalled as a SET for each key.
    void msetex(Call call) {
        var numkeys = call.at(1);
        long keyCount = numkeys.isLong() ? numkeys.toLong() : 0;
        if (keyCount < 1 || keyCount > Integer.MAX_VALUE) {
            throw CommandException.error("invalid numkeys value");
        }
        if (2 + 2 * keyCount > call.count()) {
            throw CommandException.error("wrong number of key-value pairs");
        }
        int pairsEndIndex = 2 + 2 * (int) keyCount;
        boolean onlyIfMissing = false;
        boolean onlyIfExists = false;
        boolean keepsExpiry = false;
        int expiryOptionIndex = 0;
        var options = call.optionsFrom(pairsEndIndex);
        while (options.next()) {
            if (options.is("NX") && !onlyIfExists) {
                onlyIfMissing = true;
            } else if (options.is("XX") && !onlyIfMissing) {
                onlyIfExists = true;
            } else if (options.is("KEEPTTL") && expiryOptionIndex == 0) {
                keepsExpiry = true;
            } else if (ExpiryParser.isFirstOrSameExpiryOption(call, options, expiryOptionIndex) && !keepsExpiry) {
                expiryOptionIndex = options.argumentIndex();
                options.value();
            } else {
                throw SYNTAX;
            }
        }
        long expiresAtMs = keepsExpiry ? KEEP_EXPIRY : ExpiryParser.parseUnixMsAt(call, expiryOptionIndex);
        for (int i = 2; i < pairsEndIndex && (onlyIfMissing || onlyIfExists); i += 2) {
            if (call.keys().exists(call.at(i)) != onlyIfExists) {
                call.reply().integer(0);
                return;
            }
        }
        for (int i = 2; i < pairsEndIndex; i += 2) {
            if (expiresAtMs > 0) {
                call.strings().setExpiring(call.at(i), call.at(i + 1), expiresAtMs);
                journalSetUntil(call, call.at(i), call.at(i + 1), expiresAtMs);
            } else {
                setUntil(call, call.at(i), call.at(i + 1), expiresAtMs);
            }
        }
        call.reply().integer(1);
    }

    private static void requireKeyValuePairs(Call call) {
        if (call.count() % 2 == 0) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
    }

    private static void setAllPairs(Call call) {
        for (int i = 1; i < call.count(); i += 2) {
            call.strings().set(call.at(i), call.at(i + 1), NO_EXPIRY);
        }
    }

    final Command append = writes("append key value", GROWS, FAST)
            .does("Appends to a string, and creates it if necessary.")
            .since("2.0.0", "O(1) on average, for values of similar size")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::append);

    /// Replies with the new length.
    void append(Call call) {
        requireAllowedLength(
                call, call.strings().length(call.at(1)) + call.at(2).length());
        call.reply().integer(call.strings().append(call.at(1), call.at(2)));
    }

    private void requireAllowedLength(Call call, long newLength) {
        if (newLength > stringBytesMax.getAsLong() && !call.isReplicatedOrReplayed()) {
            throw STRING_TOO_LONG;
        }
        requireMemory(call, newLength);
    }

    /// Refuses a string length that does not fit into `maxmemory` or into the process. Even a short command such as
    /// SETBIT can ask for a huge string.
    static void requireMemory(Call call, long newLength) {
        if (!call.dataAccess().fitsMaxmemory(newLength) && !call.cannotBeRefused()) {
            throw STRING_TOO_LONG;
        }
        if (newLength > SMALL_STRING_BYTES_MAX) {
            long addedBytes = newLength - call.strings().length(call.at(1));
            if (addedBytes > 0 && !call.cannotBeRefused() && !call.control().fitsInProcessMemory(addedBytes)) {
                throw CommandException.OUT_OF_MEMORY;
            }
            call.memory().reserveOffHeap(addedBytes);
        }
    }

    final Command strlen = reads("strlen key", FAST)
            .does("Returns the length of a string in bytes.")
            .since("2.2.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::strlen);

    /// Replies with the length; 0 if there is no key.
    void strlen(Call call) {
        call.reply().integer(call.strings().length(call.at(1)));
    }

    final Command incr = writes("incr key", GROWS, FAST)
            .does("Increments a number; a missing key counts as 0.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::incr);

    /// Replies with the new number.
    void incr(Call call) {
        incrementAndReply(call, 1);
    }

    final Command decr = writes("decr key", GROWS, FAST)
            .does("Decrements a number; a missing key counts as 0.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::decr);

    /// Replies with the new number.
    void decr(Call call) {
        incrementAndReply(call, -1);
    }

    final Command incrby = writes("incrby key increment:integer", GROWS, FAST)
            .does("Adds an integer to a number; a missing key counts as 0.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::incrby);

    /// Replies with the new number.
    void incrby(Call call) {
        incrementAndReply(call, call.longAt(2));
    }

    final Command decrby = writes("decrby key decrement:integer", GROWS, FAST)
            .does("Subtracts an integer from a number; a missing key counts as 0.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::decrby);

    /// Replies with the new number.
    void decrby(Call call) {
        long decrement = call.longAt(2);
        if (decrement == Long.MIN_VALUE) {
            throw CommandException.error("decrement would overflow");
        }
        incrementAndReply(call, -decrement);
    }

    private static void incrementAndReply(Call call, long amount) {
        call.reply().integer(call.strings().increment(call.at(1), amount));
    }

    final Command incrbyfloat = writes("incrbyfloat key increment:double", GROWS, FAST)
            .does("Adds a decimal number to a number; a missing key counts as 0.")
            .since("2.6.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::incrbyfloat);

    /// Replies with the new number as a string. Journalled as SET with KEEPTTL, so that a replay does not add again.
    void incrbyfloat(Call call) {
        var key = call.at(1);
        var old = call.strings().get(key);
        var sum = Decimal.sum(old == null ? "0" : Decimal.text(old), Decimal.text(call.at(2)));
        var value = call.scratch(sum);
        call.strings().setNumber(key, value, Event.INCRBYFLOAT);
        journalKeepingExpiry(call, key, value);
        call.reply().bulk(value);
    }

    final Command getrange = reads("getrange key start:integer end:integer")
            .does("Returns a part of a string.")
            .since("2.4.0", "O(N) where N is the length of the part")
            .by(this::getrange);

    /// Replies with the bytes from `start` to `end`, both included, negative ones counted from the end; empty if
    /// there are none.
    void getrange(Call call) {
        long start = call.longAt(2);
        long end = call.longAt(3);
        var value = call.strings().get(call.at(1));
        int length = value == null ? 0 : value.length();
        if (start < 0 && end < 0 && start > end) {
            end = -1;
            start = 0;
            length = 0;
        }
        start = Math.max(0, start < 0 ? start + length : start);
        end = Math.min(length - 1L, Math.max(0, end < 0 ? end + length : end));
        if (value == null || length == 0 || start > end) {
            call.reply().bulk(0, 0);
        } else {
            call.expectBytesCopied(end - start + 1);
            call.reply().bulk(value.address() + start, (int) (end - start + 1));
        }
    }

    final Command substr = reads("substr key start:integer end:integer")
            .does("Returns a part of a string: the former name of GETRANGE.")
            .since("1.0.0", "O(N) where N is the length of the part")
            .by(this::substr);

    /// Like [#getrange(Call)].
    void substr(Call call) {
        getrange(call);
    }

    /// Reports the estimated work of growing a string to `newLength` bytes. The gap before the written part must
    /// be filled with zeros.
    static void expectGrowthWork(Call call, long newLength) {
        if (newLength > SMALL_STRING_BYTES_MAX) {
            call.expectBytesCopied(newLength - call.strings().length(call.at(1)));
        }
    }

    final Command setrange = writes("setrange key offset:integer value", GROWS)
            .does("Overwrites a part of a string from an offset on, and fills a gap with zero bytes.")
            .since("2.2.0", "O(N) where N is the number of bytes written")
            .keyAccess(KeyAccess.UPDATES)
            .by(this::setrange);

    /// Replies with the new length; an empty value writes nothing and creates nothing.
    void setrange(Call call) {
        long offset = call.longAt(2);
        if (offset < 0) {
            throw OFFSET_OUT_OF_RANGE;
        }
        var bytes = call.at(3);
        long oldLength = call.strings().length(call.at(1)); // the type is checked before the size
        if (bytes.isEmpty()) {
            call.reply().integer(oldLength);
            return;
        }
        if (offset > Slice.VALUE_BYTES_MAX) {
            throw STRING_TOO_LONG;
        }
        requireAllowedLength(call, offset + bytes.length());
        expectGrowthWork(call, offset + bytes.length());
        call.reply().integer(call.strings().setRange(call.at(1), offset, bytes));
    }
}
