package io.redpoll.node.store;

import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.Evacuation;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.metrics.Clock;
import io.redpoll.platform.bytes.Slice;

/// One thread's handle to the keyspace: its reusable operations for each data type, on top of [RecordAccess].
///
/// Used by one thread at a time. A thread that works on a slot holds the slot's lock, unless a method says that it
/// takes the lock itself or needs none.
public final class Access extends RecordAccess {
    /// A time at which no key has expired. Used for replay and on replicas, because only the master decides when keys
    /// are deleted.
    public static final long BEFORE_ANY_EXPIRY = ExpiryTime.BEFORE_ANY_EXPIRY;

    private final Keyspace keyspace;
    private final Databases databases;
    private final Strings strings;
    private final Bitmaps bitmaps;
    private final HyperLogLogs hyperLogLogs;
    private final Hashes hashes;
    private final Lists lists;
    private final SortedSets sortedSets;
    private final Keys keys;
    private final SetBuilder setBuilder;
    private final Streams streams;
    private final Sets sets;
    private final Sets secondSetsView;
    private final ModuleValues moduleValues = new ModuleValues(this);
    private final Eviction eviction;
    private final Expiry expiry;
    private final Prefetcher prefetcher;

    Access(Keyspace keyspace, Databases databases, KeyspaceConfig config, Slab slab, Clock clock) {
        super(databases, config, clock, keyspace.reclaimer(), slab.openThreadCache());
        this.keyspace = keyspace;
        this.databases = databases;
        this.prefetcher = new Prefetcher(slab);
        var memberTable = MemberTable.newSegmentedTable(cache());
        var fieldExpiry = new FieldExpiry(this, memberTable);
        this.strings = new Strings(this);
        this.bitmaps = new Bitmaps(this, strings);
        this.hyperLogLogs = new HyperLogLogs(this, strings);
        this.hashes = new Hashes(this, memberTable, fieldExpiry);
        this.sets = new Sets(this, memberTable);
        this.secondSetsView = new Sets(this, memberTable);
        this.setBuilder = new SetBuilder(this, memberTable, sets);
        this.streams = new Streams(this);
        this.keys = new Keys(this, databases.locks());
        this.lists = new Lists(this);
        this.sortedSets = new SortedSets(this, memberTable, sets);
        this.eviction = new Eviction(databases, keyspace.evictionLimit(), config, this);
        this.expiry = new Expiry(databases, this, fieldExpiry);
    }

    public Strings strings() {
        return strings;
    }

    public Bitmaps bitmaps() {
        return bitmaps;
    }

    public HyperLogLogs hyperLogLogs() {
        return hyperLogLogs;
    }

    public Hashes hashes() {
        return hashes;
    }

    public Sets sets() {
        return sets;
    }

    /// A second view of sets, for commands that use two sets at the same time: see [#sets()].
    public Sets secondSetsView() {
        return secondSetsView;
    }

    public Streams streams() {
        return streams;
    }

    public SetBuilder setBuilder() {
        return setBuilder;
    }

    public Lists lists() {
        return lists;
    }

    public SortedSets sortedSets() {
        return sortedSets;
    }

    public ModuleValues moduleValues() {
        return moduleValues;
    }

    public Keys keys() {
        return keys;
    }

    /// Prefetches into the CPU cache what commands with these keys will read, so that their cache misses overlap. Needs
    /// no lock.
    ///
    /// @param keyCount how many of `keys` to use
    public void prefetch(Slice[] keys, int keyCount) {
        prefetcher.prefetch(table().database(), keys, keyCount);
    }

    /// Announces that about this many keys will be added to a slot, so that new tables have room for them.
    ///
    /// @param keyCount 0 if unknown
    public void expectKeysInSlot(long keyCount) {
        table().setInitialCapacity(Math.clamp(keyCount, 1, Integer.MAX_VALUE));
    }

    /// Waits while the process lacks room for this many bytes and deleted values are still being freed. For writes
    /// that cannot be refused: their master may have had more time to free those values.
    public void awaitFreeMemory(long bytes) {
        keyspace.reclaimer().awaitRoom(bytes);
        if (changeCount() == 0) {
            requireRoomUnderLoadLimit(bytes);
        }
    }

    /// Throws if this many more bytes would take a load or a replica above its [LoadLimit].
    public void requireRoomUnderLoadLimit(long bytes) {
        keyspace.loadLimit().requireRoom(bytes);
    }

    /// Counts a database as used; returns false if it is a new one, and the memory limit allows no more.
    public boolean tryUseDatabase(int databaseNumber) {
        return databases.tryCreateIfAbsent(databaseNumber);
    }

    /// Whether the node's own files are being loaded into this keyspace.
    public boolean isLoading() {
        return keyspace.loadLimit().isLoading();
    }

    /// Throws if a master's data is being applied under a [LoadLimit].
    public void refuseIfApplyingMasterData() {
        keyspace.loadLimit().refuseIfApplyingMasterData();
    }

    /// Called before a master's command takes this much heap.
    ///
    /// @throws ReplicaFullException if it does not fit; the replica then needs a full resynchronization
    public void requireHeapForMasterCommand(long bytes) {
        keyspace.loadLimit().requireHeapForMasterCommand(bytes);
    }

    /// See [LoadLimit#tryMakeRoomForMasterData(long)].
    public boolean tryMakeRoomForMasterData(long bytes) {
        return keyspace.loadLimit().tryMakeRoomForMasterData(bytes);
    }

    /// Like [#requireRoomUnderLoadLimit(long)], for memory that is not data.
    public void requireRoomForBuffers(long bytes) {
        keyspace.loadLimit().requireRoomForBuffers(bytes);
    }

    /// Frees the memory blocks that the thread has cached but does not currently need.
    public void releaseCachedBlocks() {
        cache().releaseCachedBlocks();
    }

    /// Releases the heap memory that a command with very many source keys has allocated.
    public void shrinkSourceKeyArrays() {
        bitmaps.clearSources();
        sortedSets.beginSources();
    }

    /// Frees the thread's cached memory; nothing may be called afterwards.
    public void close() {
        cache().close();
        keyspace.unregisterAccess(this);
    }

    /// After an eviction has failed: a slot with evictable keys that a slow command had locked; -1 if it met none.
    public int slotBlockingEviction() {
        return eviction.slotLockedBySlowCommand();
    }

    Eviction eviction() {
        return eviction;
    }

    Expiry expiry() {
        return expiry;
    }

    /// Creates a walk that moves all data out of the regions that are being emptied.
    ///
    /// @param oldBlockCache another memory cache of the thread, for freeing the old blocks
    /// @param betweenStepsTask called periodically while no lock is held
    DefragWalk newDefragWalk(SlabCache oldBlockCache, Evacuation evacuation, Runnable betweenStepsTask) {
        cache().releaseCachedBlocks();
        return new DefragWalk(databases, table(), cache(), oldBlockCache, evacuation, betweenStepsTask);
    }
}
