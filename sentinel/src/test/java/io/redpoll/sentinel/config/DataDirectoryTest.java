package io.redpoll.sentinel.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.node.config.ConfigSources;
import io.redpoll.testing.Need;
import io.redpoll.testing.Needs;
import io.redpoll.testing.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
    @TempDir
    Path directory;

    @Test
    void sentinelsWithTheSameDirFindTheirOwnDataAgain() throws Exception {
        var first = claimed("a.conf", 5000);
        var second = claimed("b.conf", 5001);
        assertEquals(directory.resolve("redpoll-sentinel-5000"), first);
        assertEquals(directory.resolve("redpoll-sentinel-5001"), second);
        assertEquals(second, claimed("b.conf", 5001));
        assertEquals(second, claimed("b.conf", 6000), "with another port");
        assertEquals(first, claimed("moved.conf", 5000), "with another file");
    }

    @Test
    void sentinelsWithTheSamePortOnDifferentAddressesDoNotShareData() throws Exception {
        Path second;
        try (var first = claim("a.conf", 5000)) {
            second = claimed("b.conf", 5000);
            assertNotEquals(first.path(), second);
        }
        assertEquals(second, claimed("b.conf", 5000));
    }

    @Test
    @Needs(Need.ROOT)
    void sentinelFindsItsDataOnAFullDisk() throws Exception {
        try (var _ = new SmallDisk(directory, 1)) {
            var first = claimed("a.conf", 5000);
            assertThrows(IOException.class, () -> Files.write(directory.resolve("other"), new byte[2 << 20]));
            assertEquals(first, claimed("a.conf", 5000));
        }
    }

    private Path claimed(String file, int port) throws Exception {
        try (var data = claim(file, port)) {
            return data.path();
        }
    }

    private DataDirectory claim(String name, int port) throws Exception {
        var file = Files.writeString(directory.resolve(name), "port " + port + "\ndir " + directory + "\n");
        return DataDirectory.openAndLock(new SentinelFile().read(ConfigSources.read(List.of(file.toString()))));
    }
}
