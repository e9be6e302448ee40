package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.Journal;
import io.redpoll.platform.time.LogThrottle;
import io.redpoll.platform.time.MonotonicClock;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Pauses writes while the append-only file is far behind, because data that is not written yet needs memory.
public final class DiskBackPressure {
    private static final Logger LOG = Logger.getLogger(DiskBackPressure.class.getName());

    private final Journal journal;
    private final ServingState servingState;
    private final Pauses pauses;
    private final LogThrottle warningThrottle = new LogThrottle(MonotonicClock.SYSTEM);
    private boolean wasCongestionLogged;

    public DiskBackPressure(Journal journal, ServingState servingState, Pauses pauses) {
        this.journal = journal;
        this.servingState = servingState;
        this.pauses = pauses;
    }

    /// Called when [FileProgress#isLaggingTooFar()] has changed.
    public synchronized void onCongestionChanged() {
        boolean isDiskBehind = journal.file().isLaggingTooFar();
        if (isDiskBehind == servingState.hasRestriction(ServingState.AOF_LAGGING)) {
            return;
        }
        if (isDiskBehind) {
            pauses.beginPause(ServingState.AOF_LAGGING);
            wasCongestionLogged = warningThrottle.tryAcquire();
            LOG.log(
                    wasCongestionLogged ? Level.WARNING : Level.FINE,
                    "The disk is too slow: {0} MB are not written yet, and clients'' writes wait for that",
                    Long.toString(journal.file().unwrittenBytes() >> 20));
        } else {
            pauses.endPause(ServingState.AOF_LAGGING);
            LOG.log(wasCongestionLogged ? Level.INFO : Level.FINE, "The disk has caught up, writes continue");
        }
    }
}
