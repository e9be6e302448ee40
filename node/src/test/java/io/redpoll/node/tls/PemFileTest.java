package io.redpoll.node.tls;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PemFileTest {
    private static final String BLOCK = "\r-----BEGIN CERTIFICATE-----\rAAAA\r-----END CERTIFICATE-----\r";

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"ca.crt, any text", "0123abcd.0, any text", "secret, ''", "secret, # comment", "secret, Bag Attributes"
    })
    void fileWithAUsualNameOrStartIsRead(String name, String start) throws IOException {
        try (var pem = new PemFile(Files.writeString(directory.resolve(name), start + BLOCK), "CERTIFICATE")) {
            assertNotNull(pem.readPemObject());
        }
    }

    /// Each open file has a link in /proc.
    @ParameterizedTest
    @CsvSource({"node.state, shard a", "node.log.1, any text", "temp-1.rdb, ''"})
    void fileThatTheProcessMayHaveWrittenIsRefusedAlsoThroughALink(String name, String start) throws IOException {
        var file = Files.writeString(directory.resolve(name), start + BLOCK);
        var link = Files.createSymbolicLink(directory.resolve("3"), file);
        assertThrows(IOException.class, () -> new PemFile(file, "CERTIFICATE"));
        assertThrows(IOException.class, () -> new PemFile(link, "CERTIFICATE"));
    }
}
