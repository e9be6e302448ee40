package io.redpoll.sentinel;

import io.redpoll.platform.file.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// The id of a sentinel: `sentinel myid`, or 40 hexadecimal digits that are created once for a data directory.
final class Identity {
    private static final String FILE_NAME = "sentinel.id";
    private static final int ID_BYTES = 20;

    private Identity() {}

    /// @param configuredId value of `sentinel myid`; used if the directory has no id yet
    static String loadOrCreate(Path directory, @Nullable String configuredId) throws IOException {
        Files.createDirectories(directory);
        var file = directory.resolve(FILE_NAME);
        if (Files.exists(file)) {
            var id = Files.readString(file).strip();
            if (!id.matches("\\S+")) {
                throw new IOException(file + " should hold one word and holds '" + id + "'");
            }
            return id;
        }
        var id = configuredId == null ? randomId() : configuredId;
        DurableFile.write(file, (id + "\n").getBytes(StandardCharsets.UTF_8));
        return id;
    }

    private static String randomId() {
        var bytes = new byte[ID_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
