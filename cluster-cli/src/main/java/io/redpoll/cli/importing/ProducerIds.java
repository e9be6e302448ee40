package io.redpoll.cli.importing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Stream;

/// Removes the options IDMP and IDMPAUTO from XADD. Redis 8.6 uses their ids to detect an entry that a producer sends
/// twice, and the import does not copy these ids. A master also sends the duplicates to its replicas, but with `*`
/// instead of an entry's id.
final class ProducerIds {
    private ProducerIds() {}

    /// Removes the IDMP or IDMPAUTO option with its values.
    ///
    /// @param xaddWords the words of an XADD
    /// @return the command without the option; an empty array if the entry is a duplicate
    static byte[][] removeIdmpOption(byte[][] xaddWords) {
        int argumentIndex = 2;
        while (argumentIndex < xaddWords.length) {
            switch (optionName(xaddWords[argumentIndex])) {
                case "NOMKSTREAM", "KEEPREF", "DELREF", "ACKED" -> argumentIndex++;
                case "LIMIT" -> argumentIndex += 2;
                case "MAXLEN", "MINID" ->
                    argumentIndex += argumentIndex + 1 < xaddWords.length
                                    && optionName(xaddWords[argumentIndex + 1]).matches("[=~]")
                            ? 3
                            : 2;
                case "IDMP" -> {
                    return isDuplicateEntry(xaddWords, argumentIndex + 3)
                            ? new byte[0][]
                            : withoutWords(xaddWords, argumentIndex, 3);
                }
                case "IDMPAUTO" -> {
                    return isDuplicateEntry(xaddWords, argumentIndex + 2)
                            ? new byte[0][]
                            : withoutWords(xaddWords, argumentIndex, 2);
                }
                default -> {
                    return xaddWords; // the entry's id, after which its fields follow
                }
            }
        }
        return xaddWords;
    }

    private static boolean isDuplicateEntry(byte[][] xaddWords, int firstOptionIndex) {
        int argumentIndex = firstOptionIndex;
        while (argumentIndex < xaddWords.length) {
            switch (optionName(xaddWords[argumentIndex])) {
                case "NOMKSTREAM", "KEEPREF", "DELREF", "ACKED" -> argumentIndex++;
                case "LIMIT" -> argumentIndex += 2;
                case "MAXLEN", "MINID" ->
                    argumentIndex += argumentIndex + 1 < xaddWords.length
                                    && optionName(xaddWords[argumentIndex + 1]).matches("[=~]")
                            ? 3
                            : 2;
                default -> {
                    return optionName(xaddWords[argumentIndex]).equals("*");
                }
            }
        }
        return false;
    }

    private static String optionName(byte[] word) {
        return word.length > 16 ? "" : new String(word, US_ASCII).toUpperCase(Locale.ROOT);
    }

    private static byte[][] withoutWords(byte[][] words, int firstRemovedIndex, int removedCount) {
        return Stream.concat(
                        Arrays.stream(words, 0, firstRemovedIndex),
                        Arrays.stream(words, Math.min(words.length, firstRemovedIndex + removedCount), words.length))
                .toArray(byte[][]::new);
    }
}
