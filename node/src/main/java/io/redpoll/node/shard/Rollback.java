package io.redpoll.node.shard;

import io.redpoll.node.journal.Journal;
import java.io.IOException;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Removes the writes that a new master never received from the append-only file, and saves them in a separate
/// file.
record Rollback(FeedReceiver.Node node, Journal journal, Master master) {
    private static final Logger LOG = Logger.getLogger(Rollback.class.getName());

    /// Removes the writes after a position.
    ///
    /// @param commonOffset the position up to which both journals are the same
    /// @param isFullSync whether a full resynchronization follows, which replaces the rest
    /// @param isDataUnusable whether the data here is already known to need a full resynchronization
    /// @return false if the writes are still in the data, and no file keeps them
    boolean tryRollBackTo(long commonOffset, boolean isFullSync, boolean isDataUnusable)
            throws IOException, InterruptedException {
        long journalEndOffset = journal.end();
        if (commonOffset >= journalEndOffset
                || journal.epochHistory().epochStarts().isEmpty()
                || (isFullSync && node.keyCount() == 0)) {
            return true;
        }
        if (isFullSync && commonOffset == 0) {
            LOG.log(
                    Level.WARNING,
                    "This node has no replication history in common with {0}: a full resynchronization replaces its data",
                    master);
            return true;
        }
        if (!isDataUnusable && node.tryRollBackTo(commonOffset)) {
            return true;
        }
        LOG.log(
                Level.WARNING,
                "{0} bytes of writes after position {1} never reached the new master, {2}, and are lost: no file keeps"
                        + " them, and the next full resynchronization removes them",
                new Object[] {Long.toString(journalEndOffset - commonOffset), Long.toString(commonOffset), master});
        if (!isDataUnusable) {
            node.countLostBytes(journalEndOffset - commonOffset);
        }
        return false;
    }
}
