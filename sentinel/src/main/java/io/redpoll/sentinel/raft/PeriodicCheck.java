package io.redpoll.sentinel.raft;

import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.util.logging.Level;
import java.util.logging.Logger;

/// A check of the Raft member that is repeated until its group is closed.
interface PeriodicCheck {
    long intervalMs();

    /// Checks the member once, and repairs it if needed.
    ///
    /// @throws IOException if the member cannot be checked or repaired yet. The next check tries again
    void check() throws IOException, InterruptedException;

    /// Returns when the group is closed.
    default void repeatUntilClosed(ControlGroup group) {
        try {
            while (!group.awaitClosed(intervalMs())) {
                try {
                    check();
                } catch (IOException e) {
                    Logger.getLogger(getClass().getName())
                            .log(Level.FINE, "A check of the Raft member failed: {0}", ErrorText.of(e));
                } catch (RuntimeException bug) {
                    Logger.getLogger(getClass().getName()).log(Level.SEVERE, "A check of the Raft member failed", bug);
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
