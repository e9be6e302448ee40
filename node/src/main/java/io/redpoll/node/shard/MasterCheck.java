package io.redpoll.node.shard;

import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Journal;
import io.redpoll.proto.cluster.Epochs;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.rpc.Welcome;
import java.io.IOException;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Decides whether a replica accepts a master after its `Welcome`. This prevents a master with less data from
/// replacing the data here.
///
/// If this node has data, it refuses:
///
/// - a master of another shard;
/// - an empty master;
/// - a master that has no history in common with the data, unless a sentinel appointed it in a newer epoch, or
///   the data has no epoch;
/// - a full resynchronization that would lose data.
///
/// A master whose epoch is older than the promised epoch is refused even if this node has no data. An operator who
/// names a master (REPLICAOF) overrides all of these rules, once. So does a replica without sentinels, after it
/// has saved its data.
public final class MasterCheck {
    /// The reason given when a node refuses to follow its own replica.
    public static final String REPLICATION_CYCLE_REASON =
            "it is a replica of this node, so neither of the two has a master. Send REPLICAOF NO ONE to the one that should be the master";

    private static final int REPLICATION_CHAIN_LENGTH_MAX = 256;

    private final NodeIdentity identity;
    private final Journal journal;
    private final LongSupplier localKeyCount;
    private final boolean isInCluster;

    /// @param localKeyCount returns the number of keys on this node
    public MasterCheck(NodeIdentity identity, Journal journal, LongSupplier localKeyCount, boolean isInCluster) {
        this.identity = identity;
        this.journal = journal;
        this.localKeyCount = localKeyCount;
        this.isInCluster = isInCluster;
    }

    /// Whether the names and numbers of a master are safe to keep and to write to the files.
    static boolean isWellFormed(Welcome welcome) {
        return Ids.isValid(welcome.getMasterId())
                && Ids.isValid(welcome.getShardId())
                && welcome.getUpstreamCount() <= REPLICATION_CHAIN_LENGTH_MAX
                && welcome.getUpstreamList().stream().allMatch(Ids::isValid)
                && Epochs.isPlausible(welcome.getEpoch())
                && LongStream.of(welcome.getStartOffset(), welcome.getCommonOffset())
                        .allMatch(number -> number >= 0 && number <= EpochTable.EPOCH_OR_OFFSET_MAX)
                && welcome.getHistoryList().stream()
                        .allMatch(start -> EpochTable.isStorable(start.getEpoch(), start.getCoordinator())
                                && Epochs.isPlausible(start.getEpoch())
                                && (!welcome.getFull() || start.getOffset() <= welcome.getStartOffset()));
    }

    /// Accepts a master and its epoch, or refuses it.
    ///
    /// @param history the epoch table of the master's journal
    /// @param mayReplaceData whether an operator overrides the rules
    /// @return the reason for refusing the master; null if it is accepted
    public @Nullable String acceptMasterOrGiveRefusal(
            Welcome welcome, EpochTable history, Master master, boolean mayReplaceData) throws IOException {
        if (welcome.getMasterId().equals(identity.nodeId())) {
            return "it is this node";
        }
        if (welcome.getUpstreamList().contains(identity.nodeId())) {
            return REPLICATION_CYCLE_REASON;
        }
        if (mayReplaceData) {
            return null;
        }
        if (welcome.getEpoch() < identity.promisedEpoch()) {
            return staleEpochRefusalReason(welcome);
        }
        var dataLossReason = dataLossReason(welcome, history);
        if (dataLossReason != null) {
            return dataLossReason + ". The data here is kept. " + operatorAdvice(master);
        }
        identity.joinShard(welcome.getShardId());
        identity.promiseEpoch(welcome.getEpoch(), lastEpochCoordinator(history));
        return null;
    }

    /// The reason for a refusal that an operator could override; null if there is none.
    public @Nullable String overridableRefusalReason(Welcome welcome, EpochTable history) {
        if (welcome.getMasterId().equals(identity.nodeId())
                || welcome.getUpstreamList().contains(identity.nodeId())) {
            return null;
        }
        return welcome.getEpoch() < identity.promisedEpoch()
                ? staleEpochRefusalReason(welcome)
                : dataLossReason(welcome, history);
    }

    /// Whether the master is of a shard that this node has left because of REPLICAOF.
    boolean isMasterOfFormerShard(Welcome welcome) {
        return !isInCluster && identity.mayReturnToShard(welcome.getShardId());
    }

    private String staleEpochRefusalReason(Welcome welcome) {
        return "it is the master in epoch " + welcome.getEpoch() + ", and epoch " + identity.promisedEpoch()
                + " is promised";
    }

    /// The coordinator of the last epoch; empty if there is no epoch.
    public static String lastEpochCoordinator(EpochTable history) {
        var last = history.last();
        return last == null ? "" : last.coordinator();
    }

    /// Tells the operator what to do about a refused master. A cluster does not allow REPLICAOF.
    private String operatorAdvice(Master master) {
        return isInCluster
                ? "To follow this master anyway, stop this node, save the data if you need it, and start the node with an empty directory"
                : "REPLICAOF %s %d here discards the data; REPLICAOF NO ONE here makes this node the master"
                        .formatted(master.host(), master.port());
    }

    /// The position up to which the journal here is the same as the master's; 0 or less if there is none.
    /// The master itself reports no common history to a replica that asks for a full copy.
    long commonOffset(EpochTable history) {
        return journal.epochHistory().commonPrefixEnd(journal.end(), history, Long.MAX_VALUE);
    }

    /// Returns why following the master could lose data of this node; null if it cannot.
    private @Nullable String dataLossReason(Welcome welcome, EpochTable history) {
        long localKeys = localKeyCount.getAsLong();
        if (!identity.shardId().isEmpty() && !identity.shardId().equals(welcome.getShardId()) && localKeys > 0) {
            return "it is of shard " + welcome.getShardId() + ", the data here of shard " + identity.shardId();
        }
        if (localKeys == 0) {
            return null;
        }
        long epoch = journal.epochHistory().epoch();
        // A master that restarted from an old file began its epoch without an election, so a newer epoch alone
        // does not prove that it was elected.
        boolean isElectedSince = welcome.getEpoch() > epoch
                && !lastEpochCoordinator(history).endsWith(EpochTables.RDB_COORDINATOR_SUFFIX);
        long common = commonOffset(history);
        if (common > 0
                && common < journal.end()
                && !isElectedSince
                && EpochTables.isSnapshotRestartAt(history, common)) {
            return "it was restarted from a file that is older than the data here, which has %d more bytes of writes"
                    .formatted(journal.end() - common);
        }
        if (!welcome.getFull()) {
            return null;
        }
        // Data without an epoch is never elected while the master runs, so a refusal would last for good.
        if (common <= 0 && (welcome.getKeys() == 0 || (epoch > 0 && !isElectedSince))) {
            // Without a common history, offsets cannot be compared.
            return "it has no common history with the %d keys here, perhaps because it lost its data"
                    .formatted(localKeys);
        }
        boolean isMasterBehind =
                welcome.getEpoch() < epoch || (welcome.getEpoch() == epoch && welcome.getStartOffset() < journal.end());
        if (isMasterBehind) {
            return "its journal ends at (%d, %d), the one here at (%d, %d): a full resynchronization would lose data"
                    .formatted(welcome.getEpoch(), welcome.getStartOffset(), epoch, journal.end());
        }
        return null;
    }
}
