package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.NodeDirectives;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ReservingDiskTest {
    private static final Path FILE = Path.of("/small");

    private final MemoryDisk disk = new MemoryDisk();
    private final JournalConfig config = JournalDirectives.of(NodeDirectives.defaults());

    @Test
    void whatASmallFileLeavesOfTheReserveIsTakenBack() throws IOException {
        try (var journal = new Journal(config);
                var reserve = new DiskReserve(disk, journal.file())) {
            disk.createDirectories(FILE.getRoot());
            reserve.open(config, isFull -> {});
            var reserving = new ReservingDisk(disk, reserve);

            for (int i = 0; i < 1_000; i++) {
                disk.room(0); // as if a snapshot had taken all that was free
                reserving.replace(FILE, "text");
            }

            assertEquals(4, disk.size(FILE));
        }
    }

    @Test
    void aSmallFileWaitsForAFileDescriptor() throws IOException {
        var failures = new AtomicInteger(3);
        var busy = new ForwardingDisk(disk) {
            @Override
            public void replace(Path path, String text) throws IOException {
                if (failures.getAndDecrement() > 0) {
                    throw new FileSystemException(path.toString(), null, "Too many open files");
                }
                super.replace(path, text);
            }
        };
        try (var journal = new Journal(config);
                var reserve = new DiskReserve(busy, journal.file())) {
            disk.createDirectories(FILE.getRoot());

            new ReservingDisk(busy, reserve).replace(FILE, "text");

            assertTrue(disk.exists(FILE));
        }
    }
}
