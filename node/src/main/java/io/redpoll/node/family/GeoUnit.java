package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.UNKNOWN_DISTANCE_UNIT;

import io.redpoll.platform.bytes.Slice;
import java.math.BigDecimal;
import java.math.RoundingMode;

/// Units of length, and how distances and coordinates are written.
final class GeoUnit {
    private static final int DISTANCE_DECIMALS = 4;
    private static final int COORDINATE_DECIMALS = 17;
    private static final int ERROR_MESSAGE_DECIMALS = 6;

    private GeoUnit() {}

    /// How many meters the unit has.
    ///
    /// @throws io.redpoll.node.error.CommandException `UNKNOWN_UNIT`
    static double parseMetersPerUnit(Slice unit) {
        if (unit.is("m")) {
            return 1;
        } else if (unit.is("km")) {
            return 1000;
        } else if (unit.is("ft")) {
            return 0.3048;
        } else if (unit.is("mi")) {
            return 1609.34;
        }
        throw UNKNOWN_DISTANCE_UNIT;
    }

    static String formatDistance(double value) {
        return new BigDecimal(value)
                .setScale(DISTANCE_DECIMALS, RoundingMode.HALF_EVEN)
                .toPlainString();
    }

    /// Formats a coordinate, without trailing zeros.
    static String formatCoordinate(double value) {
        var rounded = new BigDecimal(value).setScale(COORDINATE_DECIMALS, RoundingMode.HALF_EVEN);
        return rounded.signum() == 0 ? "0" : rounded.stripTrailingZeros().toPlainString();
    }

    /// Formats a number for an error message.
    static String formatForError(double value) {
        return Double.isInfinite(value)
                ? (value < 0 ? "-inf" : "inf")
                : new BigDecimal(value)
                        .setScale(ERROR_MESSAGE_DECIMALS, RoundingMode.HALF_EVEN)
                        .toPlainString();
    }
}
