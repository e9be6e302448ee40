package io.redpoll.sentinel;

import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;

/// Charges a large state of a sentinel inside a node to the share for commands, from which its limits are derived.
/// Otherwise the node's commands could use the same heap. Safe for any thread.
final class StateCharge implements StateListener, AutoCloseable {
    private final HeapAccount heapAccount = HeapBudget.COMMANDS.openAccount();
    private boolean isClosed;

    /// A small state fits the heap that no owner gets, and commands always keep half of their share.
    @Override
    public synchronized void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        if (!isClosed) {
            long bytesAboveAllowance = StateLimits.estimateHeapBytes(after.snapshot()) - heapAccount.bytesMax() / 4;
            heapAccount.forceCharge(
                    Math.clamp(bytesAboveAllowance, 0, heapAccount.bytesMax() / 2) - heapAccount.usedBytes());
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        heapAccount.release(heapAccount.usedBytes());
    }
}
