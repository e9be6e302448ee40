package io.redpoll.node.scripting;

import io.redpoll.lua.LuaCode;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaSyntaxError;
import io.redpoll.lua.MemoryQuota;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.HeapGrant;
import io.redpoll.platform.process.MeasuredHeap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// The heap for a library or a script that a master or an earlier run has accepted: as much as is really free,
/// whatever the limits for clients are. Used by one thread.
final class AcceptedCodeQuota implements MemoryQuota {
    /// The wait for other commands is limited, because they may need the locks that this thread holds.
    private static final int RETRIES_MAX = 20;

    private static final long RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /// The whole text may be one string, which the compiler copies so often.
    private static final long COMPILER_COPIES_PER_TOKEN = 4;

    private final HeapAccount heapAccount = HeapBudget.COMMANDS.openAccount();
    private final HeapGrant heapGrant = new HeapGrant();
    private boolean hasRefusedAllocation;

    /// Compiles a text, and measures the heap meanwhile. The estimate for clients is several times too high for
    /// most.
    ///
    /// @throws CommandException if the heap is full
    static LuaCode compile(LuaString source, String chunkName) throws LuaSyntaxError {
        var quota = new AcceptedCodeQuota();
        long tokenBytes = COMPILER_COPIES_PER_TOKEN * source.length();
        try {
            return LuaCode.compile(source, chunkName, (bytes, newBytes) -> {
                if (!quota.tryResize(bytes + tokenBytes, newBytes + tokenBytes, 0)) {
                    throw CommandException.NEEDS_TOO_MUCH_MEMORY;
                }
            });
        } finally {
            quota.releaseAll();
        }
    }

    /// Checks that the heap has room for a copy of a text.
    ///
    /// @throws CommandException if it is full
    static void requireHeapRoom(int bytes) {
        var quota = new AcceptedCodeQuota();
        boolean fits = quota.tryResize(bytes, bytes, 0);
        quota.releaseAll();
        if (!fits) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    @Override
    public boolean tryResize(long bytes, long newBytes, long slotBytes) {
        long growthBytes = bytes - heapAccount.usedBytes();
        heapAccount.forceCharge(growthBytes); // first, so that the commands of clients leave room
        long formerGrantBytes = heapGrant.grantedBytes();
        heapGrant.resize(slotBytes);
        for (int retries = 0; retries < RETRIES_MAX; retries++) {
            boolean isOnlyBudgetUser = HeapBudget.COMMANDS.usedBytes() <= bytes;
            if (MeasuredHeap.hasRoom(newBytes)) {
                return true;
            }
            if (isOnlyBudgetUser) {
                break;
            }
            LockSupport.parkNanos(RETRY_DELAY_NS);
        }
        heapAccount.release(growthBytes);
        heapGrant.resize(formerGrantBytes);
        hasRefusedAllocation = true;
        return false;
    }

    boolean hasRefusedAllocation() {
        return hasRefusedAllocation;
    }

    @Override
    public boolean canGrantWithoutRecount(long bytes) {
        return ScriptQuota.leavesHalfOfHeapFree(heapAccount, bytes) && MeasuredHeap.hasRoom(bytes);
    }

    void releaseAll() {
        heapGrant.resize(0);
        heapAccount.release(heapAccount.usedBytes());
    }
}
