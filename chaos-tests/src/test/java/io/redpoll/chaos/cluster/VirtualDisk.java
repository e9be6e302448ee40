package io.redpoll.chaos.cluster;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;

/// An ext4 file system in a file, mounted at the data directory of one server. A test can stall it or make it fail.
public final class VirtualDisk implements AutoCloseable {
    /// The file is sparse, so it takes only the space that the server uses.
    private static final long SIZE_BYTES = 2L << 30;

    private final String directory;
    private final String image;

    /// @param directory where to mount it; the file is beside it, and stays there after [#close()]
    VirtualDisk(Path directory) throws IOException {
        this.directory = directory.toString();
        this.image = directory + ".ext4";
        try (var file = new RandomAccessFile(image, "rw")) {
            file.setLength(SIZE_BYTES);
        }
        Programs.require("mkfs.ext4", "-q", "-F", "-N", "4096", image);
        mount();
    }

    private void mount() {
        Programs.require("mount", "-o", "loop,noinit_itable", image, directory);
    }

    /// Makes every write wait until [#resume()]. A process that waits for the disk cannot be killed meanwhile.
    public void stall() {
        Programs.require("fsfreeze", "--freeze", directory);
    }

    public void resume() {
        Programs.require("fsfreeze", "--unfreeze", directory);
    }

    /// Makes every write and every fsync fail from now on. As in a power failure, data that is only in the page cache
    /// never reaches the disk.
    public void fail() {
        Programs.require("mount", "-o", "remount,abort", directory);
    }

    /// Mounts a failed disk again, with the data that had reached it. The server must have ended.
    public void repair() {
        Programs.require("umount", directory);
        mount();
    }

    @Override
    public void close() {
        var within = Duration.ofMinutes(1);
        Programs.run(within, "fsfreeze", "--unfreeze", directory); // fails unless the disk is stalled
        Programs.run(within, "umount", "--lazy", directory);
    }
}
