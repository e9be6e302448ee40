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
    private static final long LOOK_MS = 10;

    private final Recovery recovery;
    private final Rewriter rewriter;
    private boolean waiting;
    private boolean aborted;
    private boolean isSkipped;

    public ShutdownRewrite(Recovery recovery, Rewriter rewriter) {
        this.recovery = recovery;
        this.rewriter = rewriter;
    }

    /// Waits for the first rewrite, if it is not complete. If that rewrite fails, tries once more.
    ///
    /// @param isForced whether to return at once instead, and accept the loss of data
    /// @return false if the process must keep running, because both rewrites failed or the wait was aborted
    public synchronized boolean await(boolean isForced) throws InterruptedException {
        if (recovery.file().isFileComplete()) {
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
        aborted = false;
        isSkipped = false;
        waiting = true;
        try {
            return awaitRewrite();
        } finally {
            waiting = false;
        }
    }

    private synchronized boolean awaitRewrite() throws InterruptedException {
        boolean isRepeated = false;
        while (!aborted) {
            if (isSkipped) {
                LOG.log(Level.WARNING, "Writing initial AOF. Exit anyway.");
                return true;
            }
            // Read this before checking the file, because the file becomes complete shortly before the rewrite ends.
            boolean isOver = !rewriter.isRunning();
            if (recovery.file().isFileComplete()
                    || (isOver && recovery.missingWrites().any())) { // no rewrite can begin then
                return true;
            }
            if (isOver && isRepeated) {
                LOG.log(Level.WARNING, "Writing initial AOF failed, can't exit.");
                return false;
            }
            if (isOver) {
                isRepeated = true;
                rewriter.request();
            }
            wait(LOOK_MS);
        }
        LOG.log(Level.WARNING, "Shutdown manually aborted.");
        return false;
    }

    /// Makes an [#await(boolean)] in progress return as if it had been forced.
    public synchronized void skip() {
        isSkipped = true;
    }

    /// Ends [#await(boolean)] early.
    ///
    /// @return whether it was in progress
    public synchronized boolean abort() {
        aborted |= waiting;
        notifyAll();
        return waiting;
    }
}
