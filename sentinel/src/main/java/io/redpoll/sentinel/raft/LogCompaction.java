package io.redpoll.sentinel.raft;

import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.rpc.CallId;

/// Takes a snapshot when the entries since the last one are large. Ratis only counts them, and keeps all of them in
/// the heap.
final class LogCompaction implements PeriodicCheck {
    static final long SNAPSHOT_THRESHOLD_BYTES = StateLimits.PROCESS_WIDE.heapBudgetBytes() / 8;

    private static final long CHECK_INTERVAL_MS = 500;
    private static final ClientId CLIENT_ID = ClientId.randomId();

    private final ControlGroup group;

    LogCompaction(ControlGroup group) {
        this.group = group;
    }

    @Override
    public long intervalMs() {
        return CHECK_INTERVAL_MS;
    }

    @Override
    public void check() throws IOException {
        var division = group.division();
        if (division.getStateMachine() instanceof ControlMachine machine
                && machine.bytesSinceSnapshot() > SNAPSHOT_THRESHOLD_BYTES) {
            var request = SnapshotManagementRequest.newCreate(
                    CLIENT_ID,
                    division.getId(),
                    RaftIds.GROUP_ID,
                    CallId.getAndIncrement(),
                    RaftMessages.REQUEST_TIMEOUT_MS_MAX,
                    1);
            division.getRaftServer().snapshotManagement(request);
        }
    }
}
