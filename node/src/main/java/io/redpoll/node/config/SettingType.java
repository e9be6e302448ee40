package io.redpoll.node.config;

import com.google.common.base.Ascii;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/// How the value of a directive is parsed and written; with Redis's error messages.
interface SettingType<T> {
    /// Reads a value.
    ///
    /// @param words exactly one, unless [#takesMultipleWords()]
    T parse(List<String> words) throws ConfigException;

    /// The value as CONFIG GET shows it.
    String format(T value);

    /// Whether a line may have several words after the name; otherwise it has exactly one.
    default boolean takesMultipleWords() {
        return false;
    }

    /// Returns the value that results from applying one more line of the same directive.
    ///
    /// @param isFirstLine whether no line has set the directive yet, so that `previousValue` is the default
    default T applyLine(T previousValue, List<String> words, boolean isFirstLine) throws ConfigException {
        return parse(words);
    }

    /// Returns the value that results from applying CONFIG SET to the previous value.
    default T applyConfigSet(T previousValue, List<String> words) throws ConfigException {
        return parse(words);
    }

    /// The text after the directive's name in a configuration file, one entry for each line that the value needs.
    default List<String> configLines(T value) {
        var text = format(value);
        var words = takesMultipleWords() ? List.of(text.split(" ", -1)) : List.of(text);
        return List.of(words.stream().map(ConfigWords::quoteIfNeeded).collect(Collectors.joining(" ")));
    }

    /// Creates a type for single-word values from a parser and a printer.
    static <T> SettingType<T> of(Parser<T> parser, Printer<T> printer) {
        return new SettingType<>() {
            @Override
            public T parse(List<String> words) throws ConfigException {
                return parser.parse(words.getFirst());
            }

            @Override
            public String format(T value) {
                return printer.print(value);
            }
        };
    }

    /// Reads one word.
    @FunctionalInterface
    interface Parser<T> {
        T parse(String word) throws ConfigException;
    }

    /// Writes one word.
    @FunctionalInterface
    interface Printer<T> {
        String print(T value);
    }

    static SettingType<Boolean> yesNo() {
        return of(
                word -> switch (Ascii.toLowerCase(word)) {
                    case "yes" -> true;
                    case "no" -> false;
                    default -> throw new ConfigException("argument must be 'yes' or 'no'");
                },
                value -> value ? "yes" : "no");
    }

    static SettingType<Long> longNumber(long min, long max) {
        return of(word -> requireInRange(parseWholeNumber(word), min, max), value -> Long.toString(value));
    }

    static SettingType<Integer> intNumber(int min, int max) {
        return of(word -> (int) requireInRange(parseWholeNumber(word), min, max), value -> Integer.toString(value));
    }

    /// A number of bytes, with a unit or without: `k` is 1000 and `kb` 1024.
    static SettingType<Long> byteSize(long min, long max) {
        return new SettingType<>() {
            @Override
            public Long parse(List<String> words) throws ConfigException {
                return requireInRange(Memory.parse(words.getFirst()), min, max);
            }

            @Override
            public String format(Long value) {
                return Long.toString(value);
            }

            @Override
            public List<String> configLines(Long value) {
                return List.of(Memory.formatWithUnit(value));
            }
        };
    }

    static SettingType<String> text() {
        return of(word -> word, value -> value);
    }

    /// Several words, as a list.
    static SettingType<List<String>> wordList() {
        return new SettingType<>() {
            @Override
            public List<String> parse(List<String> words) {
                return words.stream().filter(word -> !word.isEmpty()).toList();
            }

            @Override
            public String format(List<String> value) {
                return String.join(" ", value);
            }

            @Override
            public boolean takesMultipleWords() {
                return true;
            }
        };
    }

    /// The constants of an enum, spelled in lower case with hyphens.
    static <E extends Enum<E>> SettingType<E> choice(Class<E> enumClass) {
        var constants = Objects.requireNonNull(enumClass.getEnumConstants());
        return of(
                word -> {
                    for (var constant : constants) {
                        if (configNameOf(constant).equalsIgnoreCase(word)) {
                            return constant;
                        }
                    }
                    throw invalidChoiceError(Arrays.stream(constants)
                            .map(SettingType::configNameOf)
                            .toList());
                },
                SettingType::configNameOf);
    }

    /// One of several words.
    static SettingType<String> choice(String... choices) {
        return of(
                word -> {
                    for (var choice : choices) {
                        if (choice.equalsIgnoreCase(word)) {
                            return choice;
                        }
                    }
                    throw invalidChoiceError(List.of(choices));
                },
                value -> value);
    }

    private static String configNameOf(Enum<?> constant) {
        return Ascii.toLowerCase(constant.name()).replace('_', '-');
    }

    static ConfigException invalidChoiceError(List<String> choices) {
        return new ConfigException(
                choices.stream().collect(Collectors.joining(", ", "argument(s) must be one of the following: ", "")));
    }

    private static long requireInRange(long value, long min, long max) throws ConfigException {
        if (value < min || value > max) {
            throw new ConfigException("argument must be between " + min + " and " + max + " inclusive");
        }
        return value;
    }

    private static long parseWholeNumber(String word) throws ConfigException {
        try {
            // Refuses some forms that parseLong accepts: a plus sign, leading zeros, non-ASCII digits.
            long value = Long.parseLong(word);
            if (Long.toString(value).equals(word)) {
                return value;
            }
        } catch (NumberFormatException e) {
            // The exception is thrown below.
        }
        throw new ConfigException("argument couldn't be parsed into an integer");
    }

    /// Numbers of bytes with units.
    final class Memory {
        private static final String[] UNIT_SUFFIXES = {"b", "k", "kb", "m", "mb", "g", "gb"};
        private static final long[] BYTES_PER_UNIT = {1, 1000, 1 << 10, 1_000_000, 1 << 20, 1_000_000_000, 1 << 30};

        private Memory() {}

        static long parse(String word) throws ConfigException {
            int digitsEndOffset = 0;
            while (digitsEndOffset < word.length()
                    && word.charAt(digitsEndOffset) >= '0'
                    && word.charAt(digitsEndOffset) <= '9') {
                digitsEndOffset++;
            }
            var unit = Ascii.toLowerCase(word.substring(digitsEndOffset));
            try {
                long number = Long.parseLong(word.substring(0, digitsEndOffset));
                if (unit.isEmpty()) {
                    return number;
                }
                for (int i = 0; i < UNIT_SUFFIXES.length; i++) {
                    if (UNIT_SUFFIXES[i].equals(unit)) {
                        return Math.multiplyExact(number, BYTES_PER_UNIT[i]);
                    }
                }
            } catch (NumberFormatException | ArithmeticException e) {
                // The exception is thrown below.
            }
            throw new ConfigException("argument must be a memory value");
        }

        /// Formats a number of bytes with the largest unit that needs no fraction.
        static String formatWithUnit(long bytes) {
            for (int i = UNIT_SUFFIXES.length - 1; i > 0; i -= 2) {
                if (bytes != 0 && bytes % BYTES_PER_UNIT[i] == 0) {
                    return bytes / BYTES_PER_UNIT[i] + UNIT_SUFFIXES[i];
                }
            }
            return Long.toString(bytes);
        }
    }
}
