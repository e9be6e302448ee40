package io.redpoll.node.scripting;

import io.redpoll.lua.LuaCode;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaSyntaxError;
import io.redpoll.lua.MemoryQuota;
import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.HeapGrant;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.process.MemoryCeiling;

/// The heap that one thread's script uses while it is compiled or runs. A small script is not charged.
final class ScriptQuota implements MemoryQuota {
    static final int UNACCOUNTED_BYTES_MAX = 256 << 10;

    /// The pause after a refusal, as a multiple of the time that the check took.
    private static final int BACKOFF_FACTOR = 8;

    static {
        var ceiling = MemoryCeiling.PROCESS;
        LuaCode.compileHotFunctionsWhile(() -> ceiling.availableBytes() >= ceiling.bytes() / 16);
    }

    private final HeapAccount heapAccount = HeapBudget.COMMANDS.openAccount();
    private final HeapGrant heapGrant = new HeapGrant();

    /// When the heap last had no room for this run, and for how long the refusal is repeated; 0 for not at all.
    private long lastRefusedAtNs;

    private long backoffNs;

    /// Copies the text of a script or library to the heap. Its body is copied once more before it is charged.
    ///
    /// @throws CommandException if it is from a client, and the heap has no room for both copies
    static byte[] copySourceToHeap(Call call, Slice source, int bytesMax) {
        long bytes = 2L * Math.min(source.length(), bytesMax);
        if (bytes > UNACCOUNTED_BYTES_MAX
                && !call.isReplicatedOrReplayed()
                && !MeasuredHeap.hasRoomForTemporaryBytes(bytes)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
        return source.toBytes(bytesMax);
    }

    /// Compiles a text.
    ///
    /// @param isReplicatedOrReplayed whether a master has accepted it, so that it is refused only if the heap
    ///     cannot hold it
    /// @throws CommandException if the heap has no room for that
    static LuaCode compile(LuaString source, String chunkName, boolean isReplicatedOrReplayed) throws LuaSyntaxError {
        if (isReplicatedOrReplayed) {
            return AcceptedCodeQuota.compile(source, chunkName);
        }
        var quota = new ScriptQuota();
        long expectedBytes = LuaCode.heapBytesForCompiling(source);
        quota.requireHeapRoom(expectedBytes, expectedBytes);
        try {
            return LuaCode.compile(source, chunkName, (bytes, newBytes) -> {
                if (bytes > expectedBytes) {
                    quota.requireHeapRoom(bytes, newBytes);
                }
            });
        } finally {
            quota.releaseAll();
        }
    }

    /// Checks the real heap before some calls of functions. A small call is not charged, but its library may keep
    /// what it allocates.
    ///
    /// @throws CommandException if memory that no count has found fills the heap
    static void requireHeapForLibraryVariables() {
        if (!MeasuredHeap.allowsGrowth(UNACCOUNTED_BYTES_MAX / 8, UNACCOUNTED_BYTES_MAX / 8)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    private void requireHeapRoom(long bytes, long newBytes) {
        if (bytes > UNACCOUNTED_BYTES_MAX && !tryResize(bytes, newBytes, 0)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    /// Limits a run until [#releaseAll()].
    void applyTo(LuaRun run) {
        run.setQuota(this, UNACCOUNTED_BYTES_MAX);
    }

    void releaseAll() {
        backoffNs = 0;
        heapGrant.resize(0);
        if (heapAccount.usedBytes() > 0) {
            heapAccount.release(heapAccount.usedBytes());
        }
    }

    @Override
    public boolean tryResize(long bytes, long newBytes, long slotBytes) {
        long growthBytes = Math.max(0, bytes - UNACCOUNTED_BYTES_MAX) - heapAccount.usedBytes();
        if (!heapAccount.tryCharge(growthBytes)) {
            return false;
        }
        boolean fits = hasRoomInHeap(newBytes);
        if (fits) {
            heapGrant.resize(Math.min(heapAccount.usedBytes(), slotBytes + newBytes));
        } else {
            heapAccount.release(growthBytes);
        }
        return fits;
    }

    /// Each refusal costs a garbage collection, and a script that catches the error can ask again at once.
    private boolean hasRoomInHeap(long newBytes) {
        long startedNs = System.nanoTime();
        if (backoffNs > 0 && startedNs - lastRefusedAtNs < backoffNs) {
            return false;
        }
        if (MeasuredHeap.hasRoomForClient(newBytes)) {
            return true;
        }
        lastRefusedAtNs = System.nanoTime();
        backoffNs = BACKOFF_FACTOR * (lastRefusedAtNs - startedNs);
        return false;
    }

    @Override
    public boolean canGrantWithoutRecount(long bytes) {
        return leavesHalfOfHeapFree(heapAccount, bytes);
    }

    /// Whether half of the heap for commands stays free if an account grows to this size.
    static boolean leavesHalfOfHeapFree(HeapAccount account, long bytes) {
        return HeapBudget.COMMANDS.usedBytes() - account.usedBytes() + bytes < account.bytesMax() / 2;
    }
}
