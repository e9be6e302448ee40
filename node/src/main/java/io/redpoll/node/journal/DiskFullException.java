package io.redpoll.node.journal;

import java.io.IOException;

/// The disk is full, and the [DiskReserve] has no space left for this write. Unlike after other I/O errors, the write
/// can be repeated.
final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1;

    DiskFullException(IOException cause) {
        super(cause.getMessage(), cause);
    }

    /// Whether an error says that the disk or the user's quota is full. Java has only the system's text for that.
    static boolean indicatesFullDisk(IOException error) {
        var text = String.valueOf(error.getMessage());
        return text.endsWith("No space left on device") || text.endsWith("Disk quota exceeded");
    }
}
