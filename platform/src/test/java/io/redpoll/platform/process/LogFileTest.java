package io.redpoll.platform.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFileTest {
    @TempDir
    Path directory;

    @Test
    void movedFileIsRecreated() throws IOException {
        var path = directory.resolve("a.log");
        Files.writeString(path, "0");
        try (var log = new LogFile(path)) {
            write(log, "1");
            var moved = Files.move(path, directory.resolve("a.log.1"));
            write(log, "2");
            write(log, "3");
            assertEquals("01", Files.readString(moved));
            assertEquals("23", Files.readString(path));
            Files.delete(path);
            write(log, "4");
            assertEquals("4", Files.readString(path));
        }
    }

    @Test
    void oldFileIsUsedWhileANewOneCannotBeCreated() throws IOException {
        var logs = Files.createDirectory(directory.resolve("logs"));
        try (var log = new LogFile(logs.resolve("a.log"))) {
            var moved = Files.move(logs, directory.resolve("moved"));
            write(log, "1");
            assertEquals("1", Files.readString(moved.resolve("a.log")));
            Files.createDirectory(logs);
            write(log, "2");
            assertEquals("2", Files.readString(logs.resolve("a.log")));
        }
    }

    private static void write(LogFile log, String text) throws IOException {
        log.write(text.getBytes(StandardCharsets.UTF_8));
    }
}
