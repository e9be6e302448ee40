package io.redpoll.node.shard;

import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.NodeState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.random.RandomGenerator;

/// Who this node is, to which shard it belongs, and which epoch it has promised. Every change is on disk before its
/// method returns. Safe for any thread.
public final class NodeIdentity {
    private static final int FORMER_SHARDS_MAX = 16;

    private final Path dataDirectory;
    private final Disk disk;
    private final boolean startedWithoutShard;
    private volatile NodeState state;
    private volatile String replacedShardId = "";

    /// The shards that this node has left by [#adoptShardAndEpoch], since it started or was last a master.
    private final Set<String> formerShardIds = new HashSet<>();

    private NodeIdentity(Path dataDirectory, Disk disk, NodeState state) {
        this.dataDirectory = dataDirectory;
        this.disk = disk;
        this.state = state;
        this.startedWithoutShard = state.shardId().isEmpty();
    }

    /// Reads the identity from the directory, or creates a new one if there is none.
    public static NodeIdentity open(Path directory, Disk disk, RandomGenerator random) throws IOException {
        return new NodeIdentity(directory, disk, NodeState.readOrCreate(directory, disk, random));
    }

    public String nodeId() {
        return state.nodeId();
    }

    /// Whether the node had never been in a shard when this process started.
    public boolean startedWithoutShard() {
        return startedWithoutShard;
    }

    /// The id of this node's shard; empty if the node belongs to no shard.
    public String shardId() {
        return state.shardId();
    }

    public long promisedEpoch() {
        return state.promisedEpoch();
    }

    public String coordinator() {
        return state.coordinator();
    }

    /// Whether this node began its last epoch without a sentinel, and without FAILOVER on another node.
    public boolean isLastEpochSelfPromoted() {
        return coordinator().startsWith(nodeId() + "/");
    }

    /// Promises to refuse all epochs older than this one. An existing promise of the same or a newer epoch stays.
    public synchronized void promiseEpoch(long epoch, String coordinator) throws IOException {
        if (epoch > state.promisedEpoch()) {
            save(state.withPromise(epoch, coordinator));
        }
    }

    /// Makes the node a member of a shard, unless it already is one. A promise made in another shard is discarded.
    public synchronized void joinShard(String shardId) throws IOException {
        if (state.shardId().equals(shardId)) {
            return;
        }
        save(
                state.shardId().isEmpty()
                        ? state.withShardId(shardId)
                        : state.withShardId(shardId).withPromise(0, ""));
    }

    /// Removes the node from its shard, so that it is like a new node.
    public synchronized void leaveShard() throws IOException {
        save(state.withShardId("").withPromise(0, ""));
    }

    /// The shard that this node last left, replacing its data, because an operator named a master of another shard;
    /// empty if that has not happened since the process started.
    public String replacedShardId() {
        return replacedShardId;
    }

    /// Joins the shard and the epoch of a master that an operator has named. Earlier promises do not count.
    public synchronized void adoptShardAndEpoch(String shardId, long epoch, String coordinator) throws IOException {
        var newState = state.withShardId(shardId).withPromise(epoch, coordinator);
        if (!state.shardId().equals(shardId)) {
            replacedShardId = state.shardId();
            if (!replacedShardId.isEmpty() && formerShardIds.size() < FORMER_SHARDS_MAX) {
                formerShardIds.add(replacedShardId);
            }
        }
        if (!newState.equals(state)) {
            save(newState);
        }
    }

    /// Whether this node has left the shard because of REPLICAOF, and has only copied other masters since.
    synchronized boolean mayReturnToShard(String shardId) {
        return formerShardIds.contains(shardId) && !shardId.equals(state.shardId());
    }

    /// Called when this node becomes a master, because its data is then more than a copy.
    synchronized void forgetFormerShards() {
        formerShardIds.clear();
    }

    private void save(NodeState newState) throws IOException {
        newState.save(dataDirectory, disk);
        state = newState;
    }
}
