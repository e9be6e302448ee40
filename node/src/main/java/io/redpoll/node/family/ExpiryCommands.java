package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;

/// Commands that set, show and remove the expiry time of keys.
public final class ExpiryCommands implements Family {
    private static final String CONDITION_SYNTAX = "[NX|XX|GT|LT]";

    final Command expire = writes("expire key seconds:integer " + CONDITION_SYNTAX, FAST)
            .does("Sets the time to live of a key in seconds.")
            .since("1.0.0", "O(1)")
            .by(this::expire);

    /// Replies with 1, or 0 if there is no key or the condition does not hold. Journalled as PEXPIREAT, or as DEL if
    /// the time has passed.
    void expire(Call call) {
        setExpiry(call, ExpiryForm.EX);
    }

    final Command pexpire = writes("pexpire key milliseconds:integer " + CONDITION_SYNTAX, FAST)
            .does("Sets the time to live of a key in milliseconds.")
            .since("2.6.0", "O(1)")
            .by(this::pexpire);

    /// Like [#expire(Call)].
    void pexpire(Call call) {
        setExpiry(call, ExpiryForm.PX);
    }

    final Command expireat = writes("expireat key unix-time-seconds:unix-time " + CONDITION_SYNTAX, FAST)
            .does("Sets the expiry time of a key, in seconds since 1970.")
            .since("1.2.0", "O(1)")
            .by(this::expireat);

    /// Like [#expire(Call)].
    void expireat(Call call) {
        setExpiry(call, ExpiryForm.EXAT);
    }

    final Command pexpireat = writes("pexpireat key unix-time-milliseconds:unix-time " + CONDITION_SYNTAX, FAST)
            .does("Sets the expiry time of a key, in milliseconds since 1970.")
            .since("2.6.0", "O(1)")
            .by(this::pexpireat);

    /// Like [#expire(Call)].
    void pexpireat(Call call) {
        setExpiry(call, ExpiryForm.PXAT);
    }

    private static void setExpiry(Call call, ExpiryForm form) {
        var key = call.at(1);
        boolean onlyIfNoExpiry = false;
        boolean onlyIfHasExpiry = false;
        boolean onlyIfLater = false;
        boolean onlyIfEarlier = false;
        var options = call.optionsFrom(3);
        while (options.next()) {
            if (options.is("NX")) {
                onlyIfNoExpiry = true;
            } else if (options.is("XX")) {
                onlyIfHasExpiry = true;
            } else if (options.is("GT")) {
                onlyIfLater = true;
            } else if (options.is("LT")) {
                onlyIfEarlier = true;
            } else {
                throw CommandException.unsupportedOption(options.currentArgument());
            }
        }
        if (onlyIfNoExpiry && (onlyIfHasExpiry || onlyIfLater || onlyIfEarlier)) {
            throw CommandException.NX_WITH_OTHER_CONDITION;
        }
        if (onlyIfLater && onlyIfEarlier) {
            throw CommandException.GT_LT_CONFLICT;
        }
        long expiresAtMs = ExpiryParser.toUnixMs(call, call.longAt(2), form);
        long currentExpiryMs = call.keys().expiresAt(key);
        boolean hasExpiry = currentExpiryMs >= 0;
        boolean conditionHolds = currentExpiryMs != -2
                && !(onlyIfNoExpiry && hasExpiry)
                && !(onlyIfHasExpiry && !hasExpiry)
                && !(onlyIfLater && (!hasExpiry || expiresAtMs <= currentExpiryMs))
                && !(onlyIfEarlier && hasExpiry && expiresAtMs >= currentExpiryMs);
        if (conditionHolds && call.keys().expireAt(key, expiresAtMs)) {
            journalExpiryOrDeletion(call, key, expiresAtMs);
            call.reply().integer(1);
        } else {
            call.reply().integer(0);
        }
    }

    /// Journals the expiry time that was just set, or a deletion if it has passed.
    static void journalExpiryOrDeletion(Call call, Slice key, long expiresAtMs) {
        if (expiresAtMs <= call.nowMs()) {
            var journalRecord = call.journalAs(2);
            journalRecord.bulk(JournalKeywords.DEL);
            journalRecord.bulk(key);
        } else {
            var journalRecord = call.journalAs(3);
            journalRecord.bulk(JournalKeywords.PEXPIREAT);
            journalRecord.bulk(key);
            journalRecord.bulk(expiresAtMs);
        }
    }

    final Command ttl = reads("ttl key", FAST)
            .does("Returns the remaining time to live of a key in seconds.")
            .since("1.0.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::ttl);

    /// Replies with the seconds, rounded; -1 if the key does not expire, -2 if there is none.
    void ttl(Call call) {
        long expiresAtMs = call.keys().expiresAt(call.at(1));
        call.reply().integer(expiresAtMs < 0 ? expiresAtMs : roundedSeconds(remainingMs(call, expiresAtMs)));
    }

    final Command pttl = reads("pttl key", FAST)
            .does("Returns the remaining time to live of a key in milliseconds.")
            .since("2.6.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::pttl);

    /// Replies with the milliseconds; -1 if the key does not expire, -2 if there is none.
    void pttl(Call call) {
        long expiresAtMs = call.keys().expiresAt(call.at(1));
        call.reply().integer(expiresAtMs < 0 ? expiresAtMs : remainingMs(call, expiresAtMs));
    }

    /// The time to live; 0 for an expired key, which an import source still sees.
    private static long remainingMs(Call call, long expiresAtMs) {
        return Math.max(0, expiresAtMs - call.nowOrWallClockMs());
    }

    final Command expiretime = reads("expiretime key", FAST)
            .does("Returns the expiry time of a key, in seconds since 1970.")
            .since("7.0.0", "O(1)")
            .by(this::expiretime);

    /// Replies with the time, rounded; -1 if the key does not expire, -2 if there is none.
    void expiretime(Call call) {
        long expiresAtMs = call.keys().expiresAt(call.at(1));
        call.reply().integer(expiresAtMs < 0 ? expiresAtMs : roundedSeconds(expiresAtMs));
    }

    private static long roundedSeconds(long ms) {
        return Long.divideUnsigned(ms + 500, 1000);
    }

    final Command pexpiretime = reads("pexpiretime key", FAST)
            .does("Returns the expiry time of a key, in milliseconds since 1970.")
            .since("7.0.0", "O(1)")
            .by(this::pexpiretime);

    /// Replies with the time; -1 if the key does not expire, -2 if there is none.
    void pexpiretime(Call call) {
        call.reply().integer(call.keys().expiresAt(call.at(1)));
    }

    final Command persist = writes("persist key", FAST)
            .does("Removes the expiry time of a key.")
            .since("2.2.0", "O(1)")
            .by(this::persist);

    /// Replies with 1, or 0 if there is no key or it had no expiry time.
    void persist(Call call) {
        call.reply().integer(call.keys().persist(call.at(1)) ? 1 : 0);
    }
}
