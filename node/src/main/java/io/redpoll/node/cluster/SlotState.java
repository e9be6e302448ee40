package io.redpoll.node.cluster;

/// What a cluster map says about a hash slot, from the view of this node's shard.
///
/// | Kind of move | At the source | At the target |
/// |---|---|---|
/// | key by key (CLUSTER SETSLOT) | `OWNED`, `MIGRATING`, `MOVED_AWAY` | `FOREIGN`, `IMPORTING`, `OWNED` |
/// | atomic (CLUSTER MIGRATESLOTS) | `OWNED`, `MOVED_AWAY` | `FOREIGN`, `IMPORTING_ATOMICALLY`, `OWNED` |
///
/// A slot in any state may also be [frozen][SlotMap#isFrozen(int)]. This node decides that itself, and keeps the slot
/// frozen while the maps change, until it knows the result of its atomic migration.
public enum SlotState {
    /// Another shard owns the slot, or none does.
    FOREIGN,

    /// This shard owns the slot, and has all its keys.
    OWNED,

    /// This shard owns the slot, and its keys are moving to another shard one by one.
    MIGRATING,

    /// Another shard owns the slot, and its keys are moving here one by one.
    IMPORTING,

    /// Another shard owns the slot, and is sending a copy of it. This shard owns the slot once the copy is complete.
    IMPORTING_ATOMICALLY,

    /// Like [#FOREIGN], but stale copies of keys may still be here: the slot has moved to another shard, or its atomic
    /// import was cancelled. The state remains after this node was removed from the cluster.
    MOVED_AWAY;

    public boolean isOwned() {
        return this == OWNED || this == MIGRATING;
    }

    /// Whether keys are moving here, in either way.
    public boolean isImporting() {
        return this == IMPORTING || this == IMPORTING_ATOMICALLY;
    }

    /// Whether the keys are divided between two shards, so that the route of a command depends on its keys.
    public boolean isMovingKeyByKey() {
        return this == MIGRATING || this == IMPORTING;
    }
}
