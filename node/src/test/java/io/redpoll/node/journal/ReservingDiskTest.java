package io.redpoll.node.journal;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ReservingDiskTest {
    private static final Path FILE = Path.of("/small");

    private final MemoryDisk disk = new MemoryDisk();
    private final JournalConfig config = JournalDirectives.of(NodeDirectives.defaults());

    @Test
    void reserveIsRefilledAfterASmallFileIsWritten() throws IOException {
        try (var journal = new Journal(config);
                var reserve = new DiskReserve(disk, journal.file())) {
            disk.createDirectories(FILE.getRoot());
            reserve.open(config, isFull -> {});
            var reserving = new ReservingDisk(disk, reserve);

            for (int i = 0; i < 1_000; i++) {
                disk.room(0); // as if a snapshot had taken all that was free
                reserving.replaceAtomically(FILE, "text");
            }

            assertEquals(4, disk.size(FILE));
        }
    }

    @Test
    void aSmallFileWaitsForAFileDescriptor() throws IOException {
        var failures = new AtomicInteger(3);
        var busy = new ForwardingDisk(disk) {
            @Override
            public void replaceAtomically(Path path, String text) throws IOException {
                if (failures.getAndDecrement() > 0) {
                    throw new FileSystemException(path.toString(), null, "Too many open files");
                }
                super.replaceAtomically(path, text);
            }
        };
        try (var journal = new Journal(config);
                var reserve = new DiskReserve(busy, journal.file())) {
            disk.createDirectories(FILE.getRoot());

            new ReservingDisk(busy, reserve).replaceAtomically(FILE, "text");

            assertTrue(disk.exists(FILE));
        }
    }

    @Test
    @Needs(TIME)
    void writesStayRefusedWhileThereIsNoInode() throws Exception {
        var withoutInodes = new ForwardingDisk(disk) {
            @Override
            public void replaceAtomically(Path path, String text) throws IOException {
                throw new FileSystemException(path.toString(), null, "No space left on device");
            }
        };
        var changes = new CopyOnWriteArrayList<Boolean>();
        var appending = JournalDirectives.of(NodeDirectives.read(List.of("--appendonly", "yes")));
        try (var journal = new Journal(appending);
                var reserve = new DiskReserve(withoutInodes, journal.file())) {
            disk.createDirectories(FILE.getRoot());
            disk.room(64 << 20);
            reserve.open(appending, changes::add);
            var reserving = new ReservingDisk(withoutInodes, reserve);

            long beganNs = System.nanoTime();
            assertThrows(DiskFullException.class, () -> reserving.replaceAtomically(FILE, "text"));
            reserve.configure(appending); // completes the reserve
            assertTrue(changes.getLast() || System.nanoTime() - beganNs >= DiskReserve.NO_INODES_BACKOFF_NS);
            Await.until("writes are accepted again", () -> !changes.getLast());
        }
    }
}
