package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.Evacuation;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;

/// One thread's handle to the keyspace: it holds the thread's memory cache and its reusable views of each data type.
///
/// Used by one thread at a time. A thread that works on a slot holds the slot's lock, unless a method says that it
/// takes the lock itself or needs none.
public final class Access {
    /// The work that a read may spend on copying an expired value to a snapshot. It may have thousands of keys.
    private static final long READ_COPY_STEPS_MAX = 100;

    /// A time at which no key has expired. Used for replay and on replicas, because only the master decides when keys
    /// are deleted.
    public static final long BEFORE_ALL = ExpiryTime.BEFORE_ALL;

    private static final int UNCHECKED_NAME_BYTES_MAX = 1 << 20;

    private final Keyspace keyspace;
    private final SlabCache cache;
    private final KeyTable table;
    private final Strings strings;
    private final Bitmaps bitmaps;
    private final HyperLogLogs hyperLogLogs;
    private final SegmentedHashTable members;
    private final Hashes hashes;
    private final Lists lists;
    private final SortedSets sortedSets;
    private final Keys keys;
    private final KeyspaceConfig config;
    private final Eviction eviction;
    private final Expiry expiry;
    private final FieldExpiry fieldExpiry;
    private final Slice removedKey = new Slice();
    private final SetBuilder setBuilder;
    private final Prefetcher touchPass;
    private final Streams streams;
    private final Sets sets;
    private final Sets otherSets;

    private KeyChangeListener listener = KeyChangeListener.IGNORED;
    private boolean watching;
    private boolean touching = true;
    private boolean reading;
    private boolean replacing;
    private boolean importing;
    private boolean reaping;
    private boolean holdsAllLocks;
    private long nowMs;
    private int clock;
    private boolean countsUses;
    private EncodingConfig encodings;
    private int changes;
    private long changesBefore;
    private int hits;
    private int misses;

    Access(Keyspace keyspace, KeyspaceConfig config, Slab slab) {
        this.keyspace = keyspace;
        this.config = config;
        this.encodings = config.encodings();
        this.touchPass = new Prefetcher(slab);
        this.cache = slab.cache();
        this.table = new KeyTable(this, keyspace, cache, keyspace.database(0));
        this.strings = new Strings(this, table);
        this.bitmaps = new Bitmaps(this, table, cache, strings);
        this.hyperLogLogs = new HyperLogLogs(this, table, strings);
        this.members = MemberTable.segments(cache);
        this.fieldExpiry = new FieldExpiry(this, table, cache, members);
        this.hashes = new Hashes(this, table, cache, members);
        this.sets = new Sets(this, table, cache, members);
        this.otherSets = new Sets(this, table, cache, members);
        this.setBuilder = new SetBuilder(this, table, cache, members);
        this.streams = new Streams(this, table, cache);
        this.keys = new Keys(this, table, cache, keyspace);
        this.lists = new Lists(this, table, cache);
        this.sortedSets = new SortedSets(this, table, cache, members);
        this.eviction = new Eviction(keyspace, config, this, table);
        this.expiry = new Expiry(keyspace, this, table);
    }

    /// Called before every command: chooses the database and the time, and resets the counts of the previous command.
    /// Needs no lock.
    ///
    /// @param nowMs a time, or [#BEFORE_ALL]
    public void begin(int database, long nowMs) {
        changesBefore += changes;
        changes = 0;
        hits = 0;
        misses = 0;
        replacing = false;
        importing = false;
        if (database != table.database().number) {
            table.choose(keyspace.database(database));
        }
        encodings = config.encodings();
        boolean policyCounts = config.policy().countsUses();
        if (nowMs != this.nowMs || nowMs == BEFORE_ALL || policyCounts != countsUses) {
            this.nowMs = nowMs;
            long time = nowMs == BEFORE_ALL ? keyspace.clock().nowMs() : nowMs;
            countsUses = policyCounts;
            clock = countsUses ? Frequency.initial(time) : KeyRecord.clockOf(time);
        }
    }

    /// Like [#begin(int, long)], for a client that imports data. No key has expired for it, but it is no replay.
    public void beginImport(int database) {
        begin(database, BEFORE_ALL);
        importing = true;
    }

    /// Whether the command has run before: on a master, or before a restart.
    boolean isReplaying() {
        return nowMs == BEFORE_ALL && !importing;
    }

    /// The limits when the command began. Values are sized by them, so CONFIG SET must not change them half-way.
    EncodingConfig encodings() {
        return encodings;
    }

    /// Switches to another database, without resetting the count of changes.
    void choose(int database) {
        table.choose(keyspace.database(database));
    }

    /// Whether `maxmemory` allows a value of this size.
    public boolean isWithinLimit(long bytes) {
        long limit = config.maxmemoryBytes();
        return limit == 0 || bytes <= limit;
    }

    public int database() {
        return table.database().number;
    }

    public long nowMs() {
        return nowMs;
    }

    /// The current time of the clock, which may differ from the command's time, [#nowMs()].
    public long clockMs() {
        return keyspace.clock().nowMs();
    }

    /// How many changes the command has made; 0 means that there is nothing to journal. Expired and evicted keys do not
    /// count.
    public int changes() {
        return changes;
    }

    /// All changes since this object was created. From any thread; may be slightly out of date.
    long changesInAll() {
        return changesBefore + changes;
    }

    /// How many of the command's reads found a key.
    public int hits() {
        return hits;
    }

    /// How many of the command's reads did not find their key.
    public int misses() {
        return misses;
    }

    /// Sets whether the caller has locked all slots; initially false. If true, methods that normally take locks
    /// themselves do not.
    public void holdsAllLocks(boolean all) {
        this.holdsAllLocks = all;
    }

    boolean holdsAllLocks() {
        return holdsAllLocks;
    }

    /// Sets the receiver of changes; initially none.
    public void listen(KeyChangeListener listener) {
        this.listener = listener;
    }

    /// Sets whether [KeyChangeListener#changed(int, Slice, Event)] and [KeyChangeListener#told(int, Slice, Event)]
    /// are called; initially false.
    public void watching(boolean on) {
        this.watching = on;
    }

    /// Sets whether the command is a read, so that a missing key is reported as [Event#KEYMISS]; initially false.
    public void reading(boolean on) {
        this.reading = on;
    }

    /// Sets whether a read removes an expired key; initially false. If false, and always in import mode, the key is
    /// only hidden. Must be false while iterating over a slot.
    public void reaping(boolean on) {
        this.reaping = on && !config.isImporting();
    }

    /// Sets whether the command marks its keys as used; initially true, and false for CLIENT NO-TOUCH. Call it after
    /// [#reading(boolean)], because some eviction policies count only writes.
    public void touching(boolean on) {
        this.touching = on && !(reading && config.policy().ignoresReads());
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
    public Sets otherSets() {
        return otherSets;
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

    public Keys keys() {
        return keys;
    }

    /// Prefetches into the CPU cache what commands with these keys will read, so that their cache misses overlap. Needs
    /// no lock.
    ///
    /// @param count how many of `keys` to use
    public void touch(Slice[] keys, int count) {
        touchPass.touch(table.database(), keys, count);
    }

    /// Announces that about this many keys will be added to a slot, so that new tables have room for them.
    ///
    /// @param keys 0 if unknown
    public void expect(long keys) {
        table.expect(Math.clamp(keys, 1, Integer.MAX_VALUE));
    }

    /// Waits while the process lacks room for this many bytes and deleted values are still being freed. For writes
    /// that cannot be refused: their master may have had more time to free those values.
    public void awaitRoom(long bytes) {
        keyspace.reclaimer().awaitRoom(bytes);
        if (changes() == 0) {
            requireLoadRoom(bytes);
        }
    }

    /// Throws if this many more bytes would take a load or a replica above its [LoadLimit].
    public void requireLoadRoom(long bytes) {
        keyspace.loadLimit().require(bytes);
    }

    /// Counts a database as used; returns false if it is a new one, and the memory limit allows no more.
    public boolean tryUseDatabase(int number) {
        return keyspace.tryUseDatabase(number);
    }

    /// Whether the node's own files are being loaded into this keyspace.
    public boolean isLoading() {
        return keyspace.loadLimit().isLoading();
    }

    /// Throws if a master's data is being applied under a [LoadLimit].
    public void refuseIfReplicating() {
        keyspace.loadLimit().refuseIfReplicating();
    }

    /// Called before a master's command takes this much heap.
    ///
    /// @throws ReplicaFullException if it does not fit; the replica then needs a full resynchronization
    public void requireReplicaHeap(long bytes) {
        keyspace.loadLimit().requireReplicaHeap(bytes);
    }

    /// See [LoadLimit#tryReplicaRoom(long)].
    public boolean tryReplicaRoom(long bytes) {
        return keyspace.loadLimit().tryReplicaRoom(bytes);
    }

    /// Like [#requireLoadRoom(long)], for memory that is not data.
    public void requireUnswappedRoom(long bytes) {
        keyspace.loadLimit().requireUnswapped(bytes);
    }

    /// Frees the memory blocks that the thread has cached but does not currently need.
    public void releaseCachedBlocks() {
        cache.releaseCachedBlocks();
    }

    /// Releases the heap memory that a command with very many source keys has allocated.
    public void forgetSources() {
        bitmaps.begin();
        sortedSets.sources();
    }

    /// Frees the thread's cached memory; nothing may be called afterwards.
    public void close() {
        cache.close();
        keyspace.forget(this);
    }

    KeyTable table() {
        return table;
    }

    Expiry expiry() {
        return expiry;
    }

    FieldExpiry fieldExpiry() {
        return fieldExpiry;
    }

    /// Creates a walk that moves all data out of the regions that are being emptied.
    ///
    /// @param freed another memory cache of the thread, for freeing the old blocks
    /// @param between called periodically while no lock is held
    DefragWalk defragWalk(SlabCache freed, Evacuation evacuation, Runnable between) {
        cache.releaseCachedBlocks();
        return new DefragWalk(keyspace, table, cache, freed, evacuation, between);
    }

    /// After an eviction has failed: a slot with evictable keys that a slow command had locked; -1 if it met none.
    public int slotAwaitedByEviction() {
        return eviction.busySlot();
    }

    Eviction eviction() {
        return eviction;
    }

    /// The usage mark for a new record: the current time or, with an LFU policy, the initial counter.
    int clock() {
        return clock;
    }

    /// A record's usage mark after one more use: the current time or, with an LFU policy, the updated counter.
    int used(long record) {
        return countsUses
                ? Frequency.used(KeyRecord.clock(record), clock, config.lfuDecayMinutes(), config.lfuLogFactor())
                : clock;
    }

    boolean countsUses() {
        return countsUses;
    }

    /// How often a record is used, from 0 to 255. Valid only with an LFU policy.
    int frequency(long record) {
        return Frequency.count(KeyRecord.clock(record), clock, config.lfuDecayMinutes());
    }

    /// The record of a key that has not expired, for a read; 0 if there is none.
    long read(Slice key) {
        long record = table.find(key);
        if (record == 0 || isOver(record)) {
            missed(key);
            return 0;
        }
        hits++;
        if (touching) {
            KeyRecord.use(record, used(record));
        }
        return record;
    }

    /// Whether the record that was just found has expired. If so, also removes it if [#reaping(boolean)] is on. A
    /// read leaves it to the background if a snapshot would have to copy more than a small value first.
    private boolean isOver(long record) {
        if (!KeyRecord.isExpired(record, nowMs)) {
            return false;
        }
        boolean mayRemove = reading ? mayReadChangeData() && table.snapshotSteps() <= READ_COPY_STEPS_MAX : reaping;
        if (mayRemove && hasRoomToRemove(record)) {
            remove(record, Removal.EXPIRED);
        }
        return true;
    }

    private void missed(Slice key) {
        misses++;
        if (reading) {
            tell(key, Event.KEYMISS);
        }
    }

    /// The record of a key that has not expired, without marking the key as used; 0 if there is none.
    long look(Slice key) {
        long record = table.find(key);
        if (record == 0 || isOver(record)) {
            missed(key);
            return 0;
        }
        hits++;
        return record;
    }

    /// Like [#read(Slice)], for a key that must have this type.
    ///
    /// @throws WrongTypeException if it has another one
    long read(Slice key, int type) {
        return required(read(key), type);
    }

    /// Like [#read(Slice, int)], for a command that stores a result computed from the value. An expired key is removed
    /// first, so that replicas, which do not expire keys themselves, get the same result.
    long readToStore(Slice key, int type) {
        return required(claim(key), type);
    }

    /// The record of a key that will be changed, replaced or removed; 0 if there is none. Marks the key as used. An
    /// expired one is removed first.
    long claim(Slice key) {
        long record = table.find(key);
        if (record == 0) {
            return 0;
        }
        if (KeyRecord.isExpired(record, nowMs)) {
            remove(record, Removal.EXPIRED);
            table.find(key);
            return 0;
        }
        if (touching) {
            KeyRecord.use(record, used(record));
        }
        return record;
    }

    /// Like [#claim(Slice)], for a key that must have this type, and whose value may then be changed in place.
    ///
    /// @throws WrongTypeException if it has another one
    long claim(Slice key, int type) {
        long record = required(claim(key), type);
        if (record != 0) {
            table.prepare();
        }
        return record;
    }

    private static long required(long record, int type) {
        if (record != 0 && KeyRecord.type(record) != type) {
            throw WrongTypeException.INSTANCE;
        }
        return record;
    }

    /// Whether the process has room to journal the removal of a key. Clients cannot create a name that is too long for
    /// that, but masters and files can.
    static boolean hasRoomToRemove(long record) {
        return hasRoomToReport(KeyRecord.keyLength(record));
    }

    /// Whether the process has room for the record of a removal with names of this length, and for the journal's copy.
    static boolean hasRoomToReport(long nameBytes) {
        return nameBytes <= UNCHECKED_NAME_BYTES_MAX || 2 * nameBytes <= MemoryCeiling.PROCESS.unreservedBytes();
    }

    /// Reports the removal of the found record, then removes it.
    void remove(long record, Removal why) {
        changesBefore++;
        listener.removed(table.database().number, KeyRecord.key(record, removedKey), why);
        table.remove();
    }

    /// See [KeyChangeListener#isBehind()].
    boolean isListenerBehind() {
        return listener.isBehind();
    }

    /// Called before many expired keys or fields are removed or looked at.
    void removingMany() {
        listener.removingMany();
    }

    /// See [KeyChangeListener#awaitingLock(int)].
    void awaitingLock(int slot) {
        listener.awaitingLock(slot);
    }

    /// Notifies the listener that a string is about to be copied, which may be slow. Call it before anything changes.
    void copying(long record) {
        if (KeyRecord.isString(record)) {
            listener.copying(KeyRecord.valueLength(record));
        }
    }

    /// Like [#copying(long)], for a new string or tree of this size.
    void filling(long bytes) {
        listener.copying(bytes);
    }

    /// See [KeyChangeListener#building(long, long)].
    void building(long bytes, long laterBytes) {
        listener.building(bytes, laterBytes);
    }

    /// Whether a read may now remove an expired key, or cache a result: see [#reaping(boolean)].
    public boolean mayReadChangeData() {
        return reaping && !listener.isBehind() && !listener.isRecordLarge();
    }

    /// See [KeyChangeListener#cached(int, Slice, int, Slice)].
    void cached(Slice key, int offset, Slice bytes) {
        listener.cached(table.database().number, key, offset, bytes);
    }

    /// Called before expired fields of a hash are removed.
    ///
    /// @param all whether the hash has no other fields
    void removing(Slice key, FieldNames fields, boolean all) {
        listener.fieldsExpired(table.database().number, key, fields, all);
    }

    /// See [KeyChangeListener#slotSwept()].
    void slotSwept() {
        listener.slotSwept();
    }

    /// Counts a change of the command, and reports it.
    void changed(Slice key, Event event) {
        changes++;
        if (watching) {
            listener.changed(table.database().number, key, event);
        }
    }

    /// Counts a change of the command that causes no event and does not concern a client's WATCH.
    void changedSilently(Slice key) {
        changes++;
        if (watching) {
            listener.changedSilently(table.database().number, key);
        }
    }

    /// Reports an additional event for a change that was already counted.
    void tell(Slice key, Event event) {
        if (watching) {
            listener.told(table.database().number, key, event);
        }
    }

    /// Reports a new record as a new key, unless it follows [#replacing()].
    void created(Slice key) {
        if (!replacing) {
            tell(key, Event.NEW);
        }
        replacing = false;
    }

    /// Notes that the next record takes the place of one that the command has just removed, so its key is not new.
    void replacing() {
        replacing = true;
    }

    /// Reports that the found record will get another value. Called by the method that changes the value. For a new
    /// key, [KeyTable#create] reports [Event#NEW].
    void overwriting(Slice key, long record, int type) {
        if (watching) {
            tell(key, Event.OVERWRITTEN);
            if (KeyRecord.type(record) != type) {
                tell(key, Event.TYPE_CHANGED);
            }
        }
    }
}
