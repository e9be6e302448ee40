package io.redpoll.platform.process;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// A file in /proc or /sys whose lines have a name and a number. Used by one thread at a time.
final class KernelCounters {
    private final String path;
    private final byte[] buffer = new byte[16 << 10];

    /// Stays open, because a measurement must not fail for lack of file descriptors.
    private @Nullable RandomAccessFile file;

    KernelCounters(String path) {
        this.path = path;
    }

    /// Reads the current number after a name, without its unit; 0 if there is no such line.
    long readCounter(String linePrefix) {
        return readCounter(linePrefix, "");
    }

    /// Like [#readCounter(String)], for a line with several fields.
    long readCounter(String linePrefix, String fieldLabel) {
        var text = "\n" + readFile() + "\n";
        int lineStartIndex = text.indexOf("\n" + linePrefix);
        if (lineStartIndex < 0) {
            return 0;
        }
        var restOfLine =
                text.substring(lineStartIndex + 1 + linePrefix.length(), text.indexOf('\n', lineStartIndex + 1));
        int fieldStartIndex = restOfLine.indexOf(fieldLabel);
        if (fieldStartIndex < 0) {
            return 0;
        }
        var value = restOfLine.substring(fieldStartIndex + fieldLabel.length()).strip() + " ";
        return Long.parseLong(value, 0, value.indexOf(' '), 10);
    }

    private String readFile() {
        try {
            if (file == null) {
                file = new RandomAccessFile(path, "r");
            }
            file.seek(0);
            return new String(buffer, 0, Math.max(0, file.read(buffer)), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
