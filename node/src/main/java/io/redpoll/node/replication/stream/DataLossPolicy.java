package io.redpoll.node.replication.stream;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.ReplicationConfig.OnDataLoss;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.MasterCheck;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Decides what a replica does if its master lacks data that the replica has, as after a restart without a file.
///
/// If there are sentinels, the replica keeps its data and serves it, because they elect it. Otherwise nobody would end
/// that state, so the replica saves its data and follows the master. If it must not or cannot do that, it refuses
/// reads, because it knows that its data differs from the master's. Safe for any thread.
public final class DataLossPolicy {
    private static final Logger LOG = Logger.getLogger(DataLossPolicy.class.getName());
    private static final String BACKUP_FILE_PREFIX = "before-resync-";

    private final LocalData localDataset;
    private final Saver rdbSaver;
    private final Supplier<ReplicationConfig> config;
    private final BooleanSupplier hasSentinels;
    private final BooleanSupplier isStrict;

    private volatile boolean refusesReads;

    /// The journal position at which unrelated data was last saved; null before that.
    private volatile @Nullable Position lastBackupPosition;

    /// @param hasSentinels whether sentinels have watched this node, even if they do not reach it now
    /// @param isStrict in strict mode, only an operator may discard acknowledged writes
    public DataLossPolicy(
            LocalData localDataset,
            Saver rdbSaver,
            Supplier<ReplicationConfig> config,
            BooleanSupplier hasSentinels,
            BooleanSupplier isStrict) {
        this.localDataset = localDataset;
        this.rdbSaver = rdbSaver;
        this.config = config;
        this.hasSentinels = hasSentinels;
        this.isStrict = isStrict;
    }

    /// Whether the master's data may replace the data here, which is then saved. Called by the link's thread.
    ///
    /// @param reason why data would be lost
    /// @param isStopped returns true to cancel the save
    /// @throws IOException if the data cannot be saved
    public boolean tryAllowDataReplacement(Master master, String reason, BooleanSupplier isStopped)
            throws IOException, InterruptedException {
        if (localDataset.servingState().isClusterEnabled() || hasSentinels.getAsBoolean()) {
            refusesReads = false;
            return false;
        }
        long keyCount = localDataset.keyCount();
        if (keyCount == 0) {
            return true;
        }
        if (config.get().onMasterDataLoss() == OnDataLoss.REFUSE || isStrict.getAsBoolean()) {
            refuseReads();
            return false;
        }
        Path backupFile;
        try {
            backupFile = rdbSaver.saveTimestampedCopy(BACKUP_FILE_PREFIX, isStopped);
        } catch (IOException e) {
            refuseReads();
            throw new IOException(
                    "the master lacks data, and the data here cannot be saved first: " + ErrorText.of(e), e);
        }
        if (backupFile != null) {
            LOG.log(
                    Level.WARNING,
                    "Master {0} lacks data: {1}. Saved the {2} keys of this replica in {3}, and following the master now",
                    new Object[] {master, reason, Long.toString(keyCount), backupFile});
        }
        return backupFile != null;
    }

    /// Saves the data here before an accepted master replaces it, which has no history in common with it. Nobody knows
    /// which data is newer then. A failure is only logged, because this node would otherwise stay outdated.
    ///
    /// @return false if there are no keys, if they are copies from a Redis master, or if this was tried before
    boolean backUpUnrelatedData(Master master, BooleanSupplier isStopped) throws InterruptedException {
        long keyCount = localDataset.keyCount();
        var position = localDataset.journalPosition();
        boolean isCopyOfRedis = MasterCheck.lastEpochCoordinator(
                        localDataset.journal().epochHistory())
                .endsWith(EpochTables.REDIS_COORDINATOR_SUFFIX);
        if (keyCount == 0 || isCopyOfRedis || position.equals(lastBackupPosition)) {
            return false;
        }
        try {
            var backupFile = rdbSaver.saveReplacingLastCopy(BACKUP_FILE_PREFIX, isStopped);
            if (backupFile == null) {
                return true;
            }
            LOG.log(
                    Level.WARNING,
                    "Saved the {0} keys of this node in {1}, because the data of {2} replaces them",
                    new Object[] {Long.toString(keyCount), backupFile, master});
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "Cannot save the {0} keys of this node before the data of {1} replaces them: {2}",
                    new Object[] {Long.toString(keyCount), master, ErrorText.of(e)});
        }
        lastBackupPosition = position;
        return true;
    }

    private void refuseReads() {
        refusesReads = true;
        localDataset.servingState().addRestrictions(ServingState.STALE_REPLICA);
    }

    /// Whether the data here is known to differ from the master's.
    public boolean refusesReads() {
        return refusesReads;
    }

    /// Called when this node has its master's data, or stops following.
    public void allowReadsAgain() {
        refusesReads = false;
    }
}
