package io.redpoll.platform.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Seed;
import java.math.BigDecimal;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DoublesTest {
    private static String write(double value) {
        var text = Slice.of("x".repeat(Doubles.WRITTEN_BYTES_MAX));
        int length = Doubles.write(text.address(), value);
        assertTrue(length <= Doubles.WRITTEN_BYTES_MAX);
        return new Slice().point(text.address(), length).toString();
    }

    private static double parse(String text) {
        var slice = Slice.of(text);
        return Doubles.parse(slice.address(), slice.length());
    }

    private static double parseLeniently(String text) {
        var slice = Slice.of(text);
        return Doubles.parseLeniently(slice.address(), slice.length());
    }

    /// What Redis 8.6 and Valkey 9.1 show as scores.
    @ParameterizedTest
    @CsvSource({
        "0.1, 0.1",
        "3.1, 3.1",
        "-0.5, -0.5",
        "17.25, 17.25",
        "123456.7, 123456.7",
        "123.45678901234, 123.45678901234",
        "12345.678901234, 1.2345678901234e+4",
        "0.0012345678901234, 0.0012345678901234",
        "0.00012345678901234, 1.2345678901234e-4",
        "0.30000000000000004, 0.30000000000000004",
        "1234567890.123456, 1234567890.123456",
        "0.00001, 0.00001",
        "0.000001, 0.000001",
        "0.0000012, 1.2e-6",
        "0.0000001, 1e-7",
        "1e17, 100000000000000000",
        "12345678901234567, 12345678901234568",
        "4611686018427387904, 4611686018427387904",
        "4611686018427388928, 4611686018427389000",
        "5e18, 5e+18",
        "1e20, 1e+20",
        "123456789012345680000, 123456789012345680000",
        "1.2345678901234567e23, 123456789012345670000000",
        "-1e300, -1e+300",
        "1.7976931348623157e308, 1.7976931348623157e+308",
        "1.5e-300, 1.5e-300",
        "-0.0, -0",
        "0, 0",
        "Infinity, inf",
        "-Infinity, -inf"
    })
    void doublesAreWrittenAsInRedis(double value, String expected) {
        assertEquals(expected, write(value));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void outputIsShortAndRoundTrips(long round) {
        var random = new SplittableRandom(Seed.of(round));
        for (int i = 0; i < 10_000; i++) {
            double value = any(random);
            var text = write(value);
            var shortest = new BigDecimal(Double.toString(value)).stripTrailingZeros();
            assertEquals(value, parse(text), () -> "from " + text);
            assertTrue(
                    value == Math.rint(value)
                            || new BigDecimal(text).stripTrailingZeros().precision() <= shortest.precision(),
                    () -> value + " was written as " + text);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void parsingMatchesJava(long round) {
        var random = new SplittableRandom(Seed.of(round));
        for (int i = 0; i < 10_000; i++) {
            var text = new BigDecimal(
                            java.math.BigInteger.valueOf(random.nextLong() >> random.nextInt(63)), random.nextInt(20))
                    .toPlainString();
            assertEquals(Double.parseDouble(text), parse(text), () -> "from " + text);
        }
    }

    private static double any(SplittableRandom random) {
        double value = switch (random.nextInt(4)) {
            case 0 -> random.nextDouble(-1000, 1000);
            case 1 -> random.nextInt(1_000_000) / 100.0;
            case 2 -> Math.scalb(random.nextDouble(), random.nextInt(-20, 60));
            default -> Double.longBitsToDouble(random.nextLong());
        };
        return Double.isFinite(value) ? value : 1.5;
    }

    @ParameterizedTest
    @CsvSource({
        "+5, 5",
        ".5, 0.5",
        "5., 5",
        "007, 7",
        "1e3, 1000",
        "1E-3, 0.001",
        "0x10, 16",
        "0x1.8p1, 3",
        "inf, Infinity",
        "-INF, -Infinity",
        "+infinity, Infinity",
        "0e-500, 0"
    })
    void parsingMatchesStrtod(String text, double expected) {
        assertEquals(expected, parse(text));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "abc", "1 ", " 1", "nan", "1e400", "1e-400", "0x", "1f", "1d", ".", "-", "1.2.3", "--1"})
    void invalidNumbersAreRejected(String text) {
        assertEquals(Double.NaN, parse(text));
    }

    @Test
    void rangeBoundsAreParsedLeniently() {
        assertEquals(0, parseLeniently(""));
        assertEquals(3, parseLeniently(" 3"));
        assertEquals(Double.POSITIVE_INFINITY, parseLeniently("1e400"));
        assertEquals(0, parseLeniently("1e-400"));
        assertEquals(Double.NaN, parseLeniently("1 "));
        assertEquals(Double.NaN, parseLeniently("nan"));
    }
}
