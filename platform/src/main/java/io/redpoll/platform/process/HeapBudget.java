package io.redpoll.platform.process;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/// Divides the heap among the owners of everything whose size or number a client controls. The process ends if the heap
/// is full, so an owner charges memory to a [HeapAccount] before it allocates it. Each owner has a fixed share, so that
/// none can starve another. docs/memory.md lists the structures. Safe for any thread.
@SuppressWarnings("ImmutableEnumChecker") // a process has one heap
public enum HeapBudget {
    /// Connections and what they keep between commands: subscriptions, messages, watched keys, transactions.
    CLIENTS(30),
    /// Commands and scripts while they run.
    COMMANDS(38),
    /// The script cache.
    SCRIPTS(6),
    /// Libraries of functions, with their variables.
    FUNCTIONS(6),
    /// ACL users.
    USERS(4),
    /// The slow log and similar records.
    LOGS(3),
    /// MIGRATE and slot migrations.
    MIGRATIONS(3),
    /// Connections, calls and messages of other nodes, sentinels and tools.
    PEERS(10);

    /// The heap that no owner gets: for the program's own objects, small temporary ones, and garbage.
    private static final long UNBUDGETED_BYTES_MIN = 24L << 20;

    static {
        assert Arrays.stream(values()).mapToInt(owner -> owner.sharePercent).sum() == 100;
    }

    private final int sharePercent;
    private final long bytesMax;
    private final AtomicLong usedBytes = new AtomicLong();

    HeapBudget(int sharePercent) {
        long heapBytesMax = Runtime.getRuntime().maxMemory();
        long unbudgetedBytes = Math.min(heapBytesMax / 2, Math.max(UNBUDGETED_BYTES_MIN, heapBytesMax / 8));
        this.sharePercent = sharePercent;
        this.bytesMax = (heapBytesMax - unbudgetedBytes) / 100 * sharePercent;
    }

    /// Opens an account that may use the whole share.
    public HeapAccount openAccount() {
        return openAccount(bytesMax);
    }

    /// Opens an account with a limit of its own. The share still limits all of the owner's accounts together.
    public HeapAccount openAccount(long accountBytesMax) {
        return new HeapAccount(this, Math.min(accountBytesMax, bytesMax));
    }

    /// The owner's share.
    public long bytesMax() {
        return bytesMax;
    }

    /// The sum of the owner's accounts.
    public long usedBytes() {
        return usedBytes.get();
    }

    /// Returns the new sum.
    long addUsedBytes(long bytes) {
        return usedBytes.addAndGet(bytes);
    }
}
