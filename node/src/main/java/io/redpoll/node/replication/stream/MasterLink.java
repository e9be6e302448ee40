package io.redpoll.node.replication.stream;

import io.redpoll.node.journal.Journal;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.ReplicationChain;
import org.jspecify.annotations.Nullable;

/// The link of a replica to its master, over gRPC ([GrpcLink]) or with Redis's protocol (`PsyncLink`).
public interface MasterLink {
    void start();

    /// Stops the link. Returns when nothing more will be applied.
    void stop();

    Master master();

    FeedReceiver.Link linkState();

    /// Whether the link already goes to this master, so that nothing has to change.
    default boolean isReusableFor(Master target) {
        return master().hasSameAddress(target) && (!target.mayReplaceReplicaData() || mayReplaceLocalData());
    }

    /// The source of the journal that this node passes on to its own replicas; null while it receives none.
    @Nullable
    ReplicationChain upstreamChain();

    /// Whether this node has a complete copy of the master's data as of some moment, however long ago.
    boolean hasCompleteCopy();

    /// Whether it has ever been connected to the master.
    boolean hasMasterData();

    /// Whether the master's data may replace the data here, whatever that is. Never true once this node has received
    /// the master's data.
    boolean mayReplaceLocalData();

    /// Whether the master's data is here, and would be here after a restart as well.
    boolean isReplacedDataDurable();

    /// Called when the master's data has arrived. From now on, this master may no longer replace newer data here.
    void onReplacedDataDurable();

    long lastHeardAtNs();

    /// When the link went down. Valid only while it is down.
    long downSinceNs();

    /// Why the last attempt to connect has failed; empty if none has failed since the link was up.
    String linkError();

    /// Bytes of a snapshot received so far.
    long fullSyncReceivedBytes();

    /// Called by the thread of the append-only file when more of it is on disk.
    default void onAofSynced() {}

    /// The master's replication offset up to which this node has its writes.
    default long replicationOffset(Journal journal) {
        return journal.end();
    }
}
