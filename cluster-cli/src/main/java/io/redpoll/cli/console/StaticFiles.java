package io.redpoll.cli.console;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/// The files of the module `console`, compressed.
final class StaticFiles {
    private static final Map<String, String> MIME_TYPE_BY_FILE = Map.of(
            "/index.html", "text/html; charset=utf-8",
            "/console.js", "text/javascript; charset=utf-8",
            "/console.css", "text/css; charset=utf-8",
            "/icon.svg", "image/svg+xml");

    private final Map<String, byte[]> gzipCache = new ConcurrentHashMap<>();

    /// The MIME type of a file; null if there is no such file.
    @Nullable
    String mimeType(String path) {
        return MIME_TYPE_BY_FILE.get(fileName(path));
    }

    private static String fileName(String path) {
        return path.equals("/") ? "/index.html" : path;
    }

    /// The compressed content of a file; null if it was not built.
    byte @Nullable [] gzippedContent(String path) throws IOException {
        var name = fileName(path);
        var gzippedBytes = gzipCache.get(name);
        if (gzippedBytes == null) {
            gzippedBytes = readAndCompress(name);
            if (gzippedBytes == null) {
                return null;
            }
            gzipCache.put(name, gzippedBytes);
        }
        return gzippedBytes;
    }

    private static byte @Nullable [] readAndCompress(String name) throws IOException {
        try (var in = StaticFiles.class.getResourceAsStream("/io/redpoll/console" + name)) {
            if (in == null) {
                return null;
            }
            var bytes = new ByteArrayOutputStream();
            try (var out = new GZIPOutputStream(bytes)) {
                in.transferTo(out);
            }
            return bytes.toByteArray();
        }
    }
}
