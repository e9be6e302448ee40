package io.redpoll.platform.process;

import java.util.concurrent.atomic.AtomicLong;

/// The heap memory of one structure, within a share of the [HeapBudget]. Sizes are upper estimates in bytes. Safe for
/// any thread.
public final class HeapAccount {
    private final HeapBudget budget;
    private final long bytesMax;
    private final AtomicLong usedBytes = new AtomicLong();

    HeapAccount(HeapBudget budget, long bytesMax) {
        this.budget = budget;
        this.bytesMax = bytesMax;
    }

    /// Charges memory that is about to be allocated.
    ///
    /// @param bytes negative for freed memory, which always succeeds
    /// @return false if it does not fit; nothing is charged then
    public boolean tryCharge(long bytes) {
        long accountUsedBytes = usedBytes.addAndGet(bytes);
        long budgetUsedBytes = budget.addUsedBytes(bytes);
        if (bytes > 0
                && (accountUsedBytes > bytesMax
                        || budgetUsedBytes > budget.bytesMax()
                        || !MeasuredHeap.allowsGrowth(budgetUsedBytes, bytes))) {
            release(bytes);
            return false;
        }
        return true;
    }

    /// Charges memory even beyond the limit: for data that a master or a file has, or if the caller makes room itself.
    ///
    /// @param bytes negative for freed memory
    public void forceCharge(long bytes) {
        usedBytes.addAndGet(bytes);
        budget.addUsedBytes(bytes);
    }

    public void release(long bytes) {
        forceCharge(-bytes);
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public long bytesMax() {
        return bytesMax;
    }
}
