package io.redpoll.sentinel.raft;

import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;

/// Limits the Raft ids that other processes can introduce. Ratis keeps each id that it has ever seen until the
/// process ends, and metrics for each follower. Safe for any thread.
final class RaftIds {
    /// All groups have the same name. Which sentinels belong together is determined by their ids.
    static final RaftGroupId GROUP_ID = RaftGroupId.valueOf(UUID.fromString("72656470-6f6c-4c00-8000-73656e74696e"));

    static final RaftIds PROCESS_WIDE = new RaftIds(StateLimits.PROCESS_WIDE.heapBudgetBytes() / 4);

    private final Set<String> knownIds = new HashSet<>();
    private final long heapBytesMax;
    private long usedHeapBytes;

    RaftIds(long heapBytesMax) {
        this.heapBytesMax = heapBytesMax;
    }

    /// Adds an id that Ratis already has, even beyond the limit.
    synchronized void addUnchecked(String id) {
        if (knownIds.add(id)) {
            usedHeapBytes += heapBytesOf(id);
        }
    }

    /// Must be called before Ratis gets an id from another process.
    ///
    /// @throws IOException if the id is invalid, or if it is new and there are too many
    synchronized void addWithinHeapLimit(String id) throws IOException {
        if (knownIds.contains(id)) {
            return;
        }
        RaftMessages.requireValid(!id.isEmpty() && id.length() <= StateLimits.TEXT_LENGTH_MAX, "id");
        if (usedHeapBytes >= heapBytesMax) {
            throw new IOException("a sentinel has met too many others, and must be restarted to meet a new one");
        }
        if (!MeasuredHeap.allowsGrowth(usedHeapBytes + heapBytesOf(id), heapBytesOf(id))) {
            throw new IOException("the heap is too full to meet another sentinel");
        }
        addUnchecked(id);
    }

    void addAllWithinHeapLimit(List<Peer> members) throws IOException {
        for (var member : members) {
            addWithinHeapLimit(member.id());
        }
    }

    private static long heapBytesOf(String id) {
        return 2048 + 16L * id.length();
    }
}
