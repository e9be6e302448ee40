package io.redpoll.node.persistence;

import java.util.logging.Level;
import java.util.logging.Logger;

/// The first step of a shutdown: waits until the append-only file contains the data.
///
/// After a full resynchronization, and after `appendonly` was switched on, a restart would load older files until the
/// first rewrite is complete. Redis refuses to shut down in that time.
///
/// Safe for any thread.
public final class ShutdownRewrite {
    private static final Logger LOG = Logger.getLogger(ShutdownRewrite.class.getName());
    private static final long POLL_INTERVAL_MS = 10;

    private final Recovery recovery;
    private final Rewriter aofRewriter;
    private boolean isWaitingForRewrite;
    private boolean isWaitAborted;
    private boolean isWaitSkipped;

    public ShutdownRewrite(Recovery recovery, Rewriter aofRewriter) {
        this.recovery = recovery;
        this.aofRewriter = aofRewriter;
    }

    /// Waits for the first rewrite, if it is not complete. If that rewrite fails, tries once more.
    ///
    /// @param isForced whether to return at once instead, and accept the loss of data
    /// @return false if the process must keep running, because both rewrites failed or the wait was aborted
    public synchronized boolean awaitAofWithWholeDataset(boolean isForced) throws InterruptedException {
        if (recovery.appendOnlyFile().isOffOrHasWholeDataset()) {
            return true;
        }
        if (isForced) {
            LOG.log(Level.WARNING, "Writing initial AOF. Exit anyway.");
            return true;
        }
        LOG.log(
                Level.INFO,
                "Writing initial AOF before shutting down: without it, a restart would load older data."
                        + " SHUTDOWN ABORT cancels the shutdown");
        isWaitAborted = false;
        isWaitSkipped = false;
        isWaitingForRewrite = true;
        try {
            return awaitRewrite();
        } finally {
            isWaitingForRewrite = false;
        }
    }

    private synchronized boolean awaitRewrite() throws InterruptedException {
        boolean hasRetried = false;
        while (!isWaitAborted) {
            if (isWaitSkipped) {
                LOG.log(Level.WARNING, "Writing initial AOF. Exit anyway.");
                return true;
            }
            // Read this before checking the file, because the file becomes complete shortly before the rewrite ends.
            boolean hasRewriteEnded = !aofRewriter.isRunning();
            if (recovery.appendOnlyFile().isOffOrHasWholeDataset()
                    || (hasRewriteEnded && recovery.missingWrites().areWritesMissing())) { // no rewrite can begin then
                return true;
            }
            if (hasRewriteEnded && hasRetried) {
                LOG.log(Level.WARNING, "Writing initial AOF failed, can't exit.");
                return false;
            }
            if (hasRewriteEnded) {
                hasRetried = true;
                aofRewriter.requestRewrite();
            }
            wait(POLL_INTERVAL_MS);
        }
        LOG.log(Level.WARNING, "Shutdown manually aborted.");
        return false;
    }

    /// Makes an [#awaitAofWithWholeDataset(boolean)] in progress return as if it had been forced.
    public synchronized void skipWait() {
        isWaitSkipped = true;
    }

    /// Ends [#awaitAofWithWholeDataset(boolean)] early.
    ///
    /// @return whether it was in progress
    public synchronized boolean abortWait() {
        isWaitAborted |= isWaitingForRewrite;
        notifyAll();
        return isWaitingForRewrite;
    }
}
