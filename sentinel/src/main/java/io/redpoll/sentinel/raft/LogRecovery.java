package io.redpoll.sentinel.raft;

import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Restarts the Raft member after its disk was full or has failed, or no file descriptor was free. After a failed
/// write to its log, Ratis never writes again, and after a vote that it could not save, it stays a candidate without
/// asking for votes.
///
/// Also restarts it if Ratis retains much heap, as after very many elections: it keeps a list of members for each.
final class LogRecovery implements PeriodicCheck {
    private static final Logger LOG = Logger.getLogger(LogRecovery.class.getName());
    private static final long CHECK_INTERVAL_MS = 2_000;

    /// Enough for a new segment of the log, a vote and a snapshot.
    private static final long FREE_DISK_BYTES_MIN = 256 << 10;

    /// A candidate that works asks for votes once in each election timeout.
    private static final long SILENT_ELECTION_TIMEOUTS_MAX = 3;

    private final ControlGroup group;
    private final Path directory;
    private boolean wasDiskFull;
    private boolean wasStalledCandidate;
    private boolean hasResumeFailed;

    /// Only a restart of the process sets such a log aside.
    private boolean isLogDamaged;

    LogRecovery(ControlGroup group, Path directory) {
        this.group = group;
        this.directory = directory;
    }

    @Override
    public long intervalMs() {
        return CHECK_INTERVAL_MS;
    }

    @Override
    public void check() throws IOException, InterruptedException {
        var directoryFile = directory.toFile();
        boolean isDiskFull = directoryFile.getTotalSpace() > 0 && directoryFile.getUsableSpace() < FREE_DISK_BYTES_MIN;
        var logFailure = group.logFailure();
        if (logFailure != null) {
            LOG.log(
                    Level.WARNING,
                    "This sentinel cannot write its Raft log, and leaves the decisions to the others until it can: {0}",
                    ErrorText.of(logFailure));
        }
        boolean isStalledCandidate = group.isStalledCandidate(
                SILENT_ELECTION_TIMEOUTS_MAX * group.timing().electionTimeoutMsMax());
        boolean mayBeStuck = !isDiskFull
                && (wasDiskFull || (wasStalledCandidate && isStalledCandidate))
                && group.leaderAddress().isEmpty();
        if (logFailure != null || mayBeStuck || group.needsRestartToFreeHeap()) {
            group.suspend();
        }
        wasDiskFull = isDiskFull;
        wasStalledCandidate = isStalledCandidate;
        if (!isDiskFull) {
            resumeMember();
        }
        if (group.isStateStale() && group.leaderAddress().isPresent()) {
            group.runGroupSwitch(this::catchUp);
            LOG.info("This sentinel writes its Raft log again");
        }
    }

    /// After a failed move, the new log may lack masters. Only another move may show its state.
    private void catchUp() throws IOException {
        if (group.isBetweenGroups()) {
            throw new IOException("this sentinel has not completed its move to another group");
        }
        group.catchUpWithLeader();
    }

    /// Ratis never frees a log that it has failed to open. So it gets another try only if that can succeed.
    private void resumeMember() throws IOException {
        if (isLogDamaged) {
            return;
        }
        try {
            if (hasResumeFailed) {
                group.directory().requireIntact();
            }
            group.resume();
            hasResumeFailed = false;
        } catch (IOException failure) {
            isLogDamaged = failure instanceof DamagedLogException;
            if (!hasResumeFailed) {
                hasResumeFailed = true;
                LOG.log(
                        Level.WARNING,
                        "This sentinel takes no part in failovers. If that lasts, restart it. {0}",
                        ErrorText.of(failure));
            }
            throw failure;
        }
    }
}
