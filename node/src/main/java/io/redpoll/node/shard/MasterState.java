package io.redpoll.node.shard;

/// Whether this node is the master of its shard, and in which epoch. Only [ShardRole] changes it; any thread may
/// read.
public final class MasterState {
    private volatile boolean isMaster;
    private volatile long epoch;

    public boolean isMaster() {
        return isMaster;
    }

    /// The last epoch in which this node was the master; 0 for none.
    public long epoch() {
        return epoch;
    }

    void setMaster(boolean isMaster) {
        this.isMaster = isMaster;
    }

    void setEpoch(long epoch) {
        this.epoch = epoch;
    }
}
