package io.redpoll.node.replay;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;
import java.util.ArrayList;
import java.util.List;

/// The source texts of the libraries of functions in a master's snapshot. They are loaded only when the snapshot is
/// complete, because functions do not belong to a keyspace. Used by one thread.
public final class ReceivedLibraries {
    /// The heap of a text besides its bytes.
    private static final int SOURCE_OVERHEAD_BYTES = 64;

    private final List<byte[]> sources = new ArrayList<>();
    private long heapBytes;

    /// Adds a text, which the caller must not change afterwards.
    ///
    /// @throws IllegalStateException if the texts are too large for the heap
    public void add(byte[] librarySource) {
        reserveHeap(librarySource.length);
        sources.add(librarySource);
    }

    /// Like [#add(byte[])], with a copy.
    void add(Slice librarySource) {
        reserveHeap(librarySource.length());
        sources.add(librarySource.toBytes(Integer.MAX_VALUE));
    }

    private void reserveHeap(long length) {
        heapBytes += SOURCE_OVERHEAD_BYTES + length;
        if (heapBytes > HeapBudget.COMMANDS.bytesMax() / 2) {
            throw new IllegalStateException("the libraries of functions are too large for the heap");
        }
    }

    public List<byte[]> sources() {
        return sources;
    }
}
