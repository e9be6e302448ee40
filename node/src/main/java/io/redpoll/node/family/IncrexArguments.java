package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import java.math.BigDecimal;

/// The arguments of INCREX. Integers are held as decimals, too, so that one calculation serves both kinds.
final class IncrexArguments {
    private static final BigDecimal LONG_MIN = BigDecimal.valueOf(Long.MIN_VALUE);
    private static final BigDecimal LONG_MAX = BigDecimal.valueOf(Long.MAX_VALUE);

    final boolean isFloat;
    final BigDecimal increment;
    final BigDecimal lowerBound;
    final BigDecimal upperBound;

    /// Whether a result beyond a bound becomes that bound: SATURATE. Otherwise, nothing is changed.
    final boolean saturates;

    final boolean removesExpiry;

    /// Whether the expiry time applies only to a key that has none: ENX.
    final boolean keepsExistingExpiry;

    /// `Strings.NO_EXPIRY` if none is given.
    final long expiresAtMs;

    /// @throws CommandException if the arguments are not valid
    IncrexArguments(Call call) {
        BigDecimal givenIncrement = null;
        boolean hasByfloat = false;
        boolean hasSaturate = false;
        boolean hasPersist = false;
        boolean hasEnx = false;
        int lowerBoundIndex = 0;
        int upperBoundIndex = 0;
        int expiryOptionIndex = 0;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if ((options.is("BYINT") || options.is("BYFLOAT")) && givenIncrement == null) {
                hasByfloat = options.is("BYFLOAT");
                givenIncrement =
                        hasByfloat ? parseFloatIncrement(options.value()) : parseInteger(options.value(), "Increment");
            } else if (options.is("LBOUND") && lowerBoundIndex == 0) {
                options.value();
                lowerBoundIndex = options.argumentIndex();
            } else if (options.is("UBOUND") && upperBoundIndex == 0) {
                options.value();
                upperBoundIndex = options.argumentIndex();
            } else if (options.is("SATURATE") && !hasSaturate) {
                hasSaturate = true;
            } else if (options.is("ENX") && !hasEnx && !hasPersist) {
                hasEnx = true;
            } else if (options.is("PERSIST") && !hasPersist && !hasEnx && expiryOptionIndex == 0) {
                hasPersist = true;
            } else if (ExpiryParser.isExpiryOption(options) && !hasPersist && expiryOptionIndex == 0) {
                expiryOptionIndex = options.argumentIndex();
                options.value();
            } else {
                throw CommandException.SYNTAX;
            }
        }
        isFloat = hasByfloat;
        increment = givenIncrement == null ? BigDecimal.ONE : givenIncrement;
        saturates = hasSaturate;
        removesExpiry = hasPersist;
        keepsExistingExpiry = hasEnx;
        lowerBound = lowerBoundIndex == 0 ? typeMin() : parseBound(call.at(lowerBoundIndex), "LBOUND");
        upperBound = upperBoundIndex == 0 ? typeMax() : parseBound(call.at(upperBoundIndex), "UBOUND");
        if (lowerBound.compareTo(upperBound) > 0) {
            throw CommandException.error("LBOUND can't be greater than UBOUND");
        }
        if (hasEnx && expiryOptionIndex == 0) {
            throw CommandException.error("ENX flag requires an expiration");
        }
        expiresAtMs = ExpiryParser.parseUnixMsAt(call, expiryOptionIndex);
    }

    /// Whether the number fits into a long or, with BYFLOAT, into a long double.
    boolean fitsType(BigDecimal number) {
        return number.compareTo(typeMin()) >= 0 && number.compareTo(typeMax()) <= 0;
    }

    private BigDecimal typeMin() {
        return isFloat ? Decimal.MAGNITUDE_MAX.negate() : LONG_MIN;
    }

    private BigDecimal typeMax() {
        return isFloat ? Decimal.MAGNITUDE_MAX : LONG_MAX;
    }

    private BigDecimal parseBound(Slice text, String optionName) {
        return isFloat ? parseFloat(text, optionName) : parseInteger(text, optionName);
    }

    private static BigDecimal parseFloatIncrement(Slice text) {
        var number = parseFloat(text, "Increment");
        if (Decimal.isInfinite(number)) {
            throw CommandException.error("BYFLOAT increment cannot be Infinity");
        }
        return number;
    }

    private static BigDecimal parseFloat(Slice text, String nameInError) {
        try {
            return Decimal.parse(Decimal.text(text));
        } catch (CommandException e) {
            throw CommandException.error(nameInError + " is not a valid float");
        }
    }

    private static BigDecimal parseInteger(Slice text, String nameInError) {
        if (!text.isLong()) {
            throw CommandException.error(nameInError + " is not an integer or out of range");
        }
        return BigDecimal.valueOf(text.toLong());
    }
}
