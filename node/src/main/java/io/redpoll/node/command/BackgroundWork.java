package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Connection;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import java.util.concurrent.RejectedExecutionException;

/// The heap memory of a command that continues if its client disconnects, so that `maxclients` does not limit it.
/// Safe for any thread.
public final class BackgroundWork {
    /// The approximate heap memory of a virtual thread, a call to another process and a closed session.
    private static final int HEAP_BYTES_PER_TASK = 16 << 10;

    private static final HeapAccount HEAP_ACCOUNT = HeapBudget.COMMANDS.openAccount(HeapBudget.COMMANDS.bytesMax() / 8);

    private final long chargedBytes;

    private BackgroundWork(long chargedBytes) {
        this.chargedBytes = chargedBytes;
    }

    /// Admits work while the account is below its limit. So one large command always fits, and commands that fill the
    /// rest of the share cannot prevent a failover.
    ///
    /// @param dataBytes the heap memory of the data that the work keeps
    /// @throws CommandException if too much work is in progress
    public static synchronized BackgroundWork chargeHeapOrRefuse(long dataBytes) {
        if (HEAP_ACCOUNT.usedBytes() >= HEAP_ACCOUNT.bytesMax()) {
            throw CommandException.error("too many administrative commands are in progress, try again later");
        }
        var work = new BackgroundWork(HEAP_BYTES_PER_TASK + dataBytes);
        HEAP_ACCOUNT.forceCharge(work.chargedBytes);
        return work;
    }

    /// Must be called once.
    public void release() {
        HEAP_ACCOUNT.release(chargedBytes);
    }

    /// Like [#release()], when the client's event loop runs the task that replies. The result is in the heap until
    /// then.
    public void releaseAndReplyOnClientLoop(Connection client, Runnable writeReply) {
        try {
            client.execute(() -> {
                release();
                writeReply.run();
            });
        } catch (RejectedExecutionException shuttingDown) {
            release();
        }
    }
}
