package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Memory;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A line that Redpoll adds to the append-only file: a comment to Redis, which skips lines that begin with `#`.
///
/// ```text
/// #REDPOLL batch offset=4096 epoch=3 bytes=517 crc=1a2b3c4d      what follows, up to the next batch
/// #REDPOLL cut batch=1a2b3c4d offset=4400 crc=5e6f7a8b           the previous batch was cut off here on purpose
/// #REDPOLL history epoch=2 offset=1024 by=9f3c                   an epoch that began in an earlier file
/// #REDPOLL epoch epoch=3 offset=4096 by=77ab                     an EPOCH record
/// #REDPOLL noop offset=4200 length=8                             a NOOP record
/// #REDPOLL base offset=4096 epoch=3                              first line of a base
/// #REDPOLL end bytes=123456 crc=1a2b3c4d                         last line of a base
/// ```
///
/// @param kind the second word
/// @param attributes the names and values around each `=`
record Annotation(String kind, Map<String, String> attributes) {
    static final String LINE_PREFIX = "#REDPOLL ";

    /// The start of Redis's line with the time, in seconds, of the commands after it.
    static final String TIMESTAMP_PREFIX = "#TS:";

    static final String KIND_BATCH_HEADER = "batch";
    static final String KIND_TRUNCATION = "cut";
    static final String KIND_PAST_EPOCH = "history";
    static final String KIND_EPOCH_START = "epoch";
    static final String KIND_NOOP = "noop";
    static final String KIND_BASE_FILE_START = "base";
    static final String KIND_BASE_FILE_END = "end";

    /// Redis reads lines of up to 1,024 bytes.
    static final int LINE_BYTES_MAX = 1000;

    /// The length of `crc=`, eight digits and the end of the line.
    static final int CRC_SUFFIX_BYTES = 4 + 8 + 2;

    /// The line from `address` to its line feed, or null if it is not one of ours.
    static @Nullable Annotation parse(long address, int length) {
        if (length < LINE_PREFIX.length() + 2 || length > LINE_BYTES_MAX) {
            return null;
        }
        var bytes = new byte[length];
        Memory.copy(address, bytes, 0, length);
        var line = new String(bytes, StandardCharsets.ISO_8859_1);
        if (!line.startsWith(LINE_PREFIX) || !line.endsWith("\r\n")) {
            return null;
        }
        var words = line.substring(LINE_PREFIX.length(), length - 2).split(" ", -1);
        var values = new HashMap<String, String>();
        for (int i = 1; i < words.length; i++) {
            int equalsIndex = words[i].indexOf('=');
            if (equalsIndex <= 0
                    || values.put(words[i].substring(0, equalsIndex), words[i].substring(equalsIndex + 1)) != null) {
                return null;
            }
        }
        return isUrlDecodable(values.getOrDefault("by", "")) ? new Annotation(words[0], values) : null;
    }

    /// Whether a comment is one of our lines with a checksum, even if a part of it is damaged.
    static boolean looksLikeAnnotation(String line) {
        return line.contains("REDPOLL") || line.contains(" crc=");
    }

    private static boolean isUrlDecodable(String encodedName) {
        try {
            return !URLDecoder.decode(encodedName, StandardCharsets.UTF_8).isEmpty() || encodedName.isEmpty();
        } catch (IllegalArgumentException damaged) {
            return false;
        }
    }

    /// The time in a [#TIMESTAMP_PREFIX] line, in seconds since 1970; -1 if the line has none.
    static long parseTimestampSeconds(long address, int length) {
        if (length < TIMESTAMP_PREFIX.length() + 3 || length > TIMESTAMP_PREFIX.length() + 2 + 18) {
            return -1;
        }
        var bytes = new byte[length];
        Memory.copy(address, bytes, 0, length);
        var line = new String(bytes, StandardCharsets.ISO_8859_1);
        var digits = line.substring(TIMESTAMP_PREFIX.length(), length - 2);
        return line.startsWith(TIMESTAMP_PREFIX) && line.endsWith("\r\n") && digits.matches("[0-9]+")
                ? Long.parseLong(digits)
                : -1;
    }

    /// The named value as a non-negative number; -1 if it is missing or not such a number.
    long numericAttribute(String name) {
        var value = attributes.get(name);
        if (value == null || !value.matches("[0-9]{1,19}")) {
            return -1;
        }
        try {
            return Long.parseLong(value);
        } catch (NumberFormatException tooLarge) {
            return -1;
        }
    }

    /// The value of `crc=`; -1 if it is not eight digits.
    long crc() {
        var value = attributes.get("crc");
        return value != null && value.matches("[0-9a-f]{8}") ? Long.parseLong(value, 16) : -1;
    }

    /// The value of `by=`.
    String epochCoordinator() {
        return URLDecoder.decode(attributes.getOrDefault("by", ""), StandardCharsets.UTF_8);
    }

    static String pastEpochLine(EpochTable.Start start) {
        return formatEpochLine(KIND_PAST_EPOCH, start.epoch(), start.offset(), start.coordinator());
    }

    static String epochStartLine(long epoch, long journalPosition, String coordinator) {
        return formatEpochLine(KIND_EPOCH_START, epoch, journalPosition, coordinator);
    }

    private static String formatEpochLine(String kind, long epoch, long journalPosition, String coordinator) {
        return LINE_PREFIX + kind + " epoch=" + epoch + " offset=" + journalPosition + " by="
                + URLEncoder.encode(coordinator, StandardCharsets.UTF_8) + "\r\n";
    }

    static String noopLine(long journalPosition, int length) {
        return LINE_PREFIX + KIND_NOOP + " offset=" + journalPosition + " length=" + length + "\r\n";
    }

    static String timestampLine(long unixSeconds) {
        return TIMESTAMP_PREFIX + unixSeconds + "\r\n";
    }

    static String baseFileStartLine(long journalPosition, long epoch) {
        return LINE_PREFIX + KIND_BASE_FILE_START + " offset=" + journalPosition + " epoch=" + epoch + "\r\n";
    }

    /// The last line of a base, without `crc=` and the end of the line.
    static String baseFileEndLineWithoutCrc(long contentBytes) {
        return LINE_PREFIX + KIND_BASE_FILE_END + " bytes=" + contentBytes + " ";
    }

    /// The line after a cut, without `crc=` and the end of the line.
    static String truncationLineWithoutCrc(int batchCrc, long journalPosition) {
        return truncationLinePrefix(batchCrc) + "offset=" + journalPosition + " ";
    }

    /// The start of the cut line of one batch. A value in the batch can imitate it only if its client can predict the
    /// batch's checksum.
    static String truncationLinePrefix(int batchCrc) {
        return LINE_PREFIX + KIND_TRUNCATION + " batch=" + AnnotationChecksum.toHex(batchCrc) + " ";
    }

    /// The line before a batch, without `crc=` and the end of the line.
    static String batchLineWithoutCrc(long journalPosition, long epoch, long contentBytes) {
        return LINE_PREFIX + KIND_BATCH_HEADER + " offset=" + journalPosition + " epoch=" + epoch + " bytes="
                + contentBytes + " ";
    }
}
