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
    long read(String name) {
        return read(name, "");
    }

    /// Like [#read(String)], for a line with several fields.
    long read(String name, String field) {
        var text = "\n" + readFile() + "\n";
        int line = text.indexOf("\n" + name);
        if (line < 0) {
            return 0;
        }
        var fields = text.substring(line + 1 + name.length(), text.indexOf('\n', line + 1));
        int start = fields.indexOf(field);
        if (start < 0) {
            return 0;
        }
        var value = fields.substring(start + field.length()).strip() + " ";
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
