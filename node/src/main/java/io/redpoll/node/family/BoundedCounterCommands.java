package io.redpoll.node.family;

import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;
import java.math.BigDecimal;

/// INCREX: a counter with bounds and an expiry time, as a rate limit needs it.
public final class BoundedCounterCommands implements Family {
    @Override
    public Group group() {
        return Group.STRING;
    }

    final Command increx = writes(
                    "increx key [BYFLOAT float:double|BYINT integer:integer] [SATURATE] [LBOUND lowerbound]"
                            + " [UBOUND upperbound] [" + StringCommands.EXPIRY_SYNTAX + "|PERSIST] [ENX]",
                    GROWS,
                    FAST)
            .does("Adds to a number within bounds, and sets or removes its expiry time.")
            .since("8.8.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::increx);

    /// Replies with the new number and with what was added. A sum beyond a bound changes nothing, and the reply
    /// has the old number and 0; with SATURATE, the number becomes that bound. Journalled as SET, or as DEL if
    /// the expiry time has passed.
    void increx(Call call) {
        var arguments = new IncrexArguments(call);
        var oldNumber = readNumber(call, arguments);
        var sum = oldNumber.add(arguments.increment);
        var newNumber = sum.max(arguments.lowerBound).min(arguments.upperBound);
        if (!arguments.saturates && (newNumber.compareTo(sum) != 0 || !arguments.fitsType(sum))) {
            reply(call, arguments, oldNumber, BigDecimal.ZERO);
            return;
        }
        var appliedIncrement = newNumber.subtract(oldNumber);
        if (!arguments.fitsType(newNumber) || !arguments.fitsType(appliedIncrement)) {
            var outcome = arguments.isFloat ? "be Infinity" : "overflow";
            throw CommandException.error("applied increment would " + outcome);
        }
        store(call, arguments, call.scratch(arguments.isFloat ? Decimal.format(newNumber) : newNumber.toString()));
        reply(call, arguments, newNumber, appliedIncrement);
    }

    private static BigDecimal readNumber(Call call, IncrexArguments arguments) {
        var value = call.strings().get(call.at(1));
        if (value == null) {
            return BigDecimal.ZERO;
        }
        if (arguments.isFloat) {
            var number = Decimal.parse(Decimal.text(value));
            if (Decimal.isInfinite(number)) {
                throw CommandException.error("value cannot be Infinity");
            }
            return number;
        }
        if (!value.isLong()) {
            throw CommandException.NOT_AN_INTEGER;
        }
        return BigDecimal.valueOf(value.toLong());
    }

    private static void store(Call call, IncrexArguments arguments, Slice number) {
        var key = call.at(1);
        boolean setsExpiry = arguments.expiresAtMs != Strings.NO_EXPIRY
                && !(arguments.keepsExistingExpiry && call.keys().expiresAt(key) >= 0);
        if (setsExpiry && arguments.expiresAtMs <= call.nowMs()) {
            StringCommands.setUntil(call, key, number, arguments.expiresAtMs);
            return;
        }
        call.strings().setNumber(key, number, arguments.isFloat ? Event.INCRBYFLOAT : Event.INCRBY);
        if (setsExpiry) {
            call.keys().expireAt(key, arguments.expiresAtMs);
            StringCommands.journalSetUntil(call, key, number, arguments.expiresAtMs);
        } else if (arguments.removesExpiry) {
            call.keys().persist(key);
            StringCommands.journalSet(call, 3, key, number);
        } else {
            StringCommands.journalKeepingExpiry(call, key, number);
        }
    }

    private static void reply(Call call, IncrexArguments arguments, BigDecimal number, BigDecimal appliedIncrement) {
        call.reply().array(2);
        if (arguments.isFloat) {
            call.reply().real(Decimal.format(number));
            call.reply().real(Decimal.format(appliedIncrement));
        } else {
            call.reply().integer(number.longValueExact());
            call.reply().integer(appliedIncrement.longValueExact());
        }
    }
}
