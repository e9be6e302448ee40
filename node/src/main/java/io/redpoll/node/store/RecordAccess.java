package io.redpoll.node.store;

import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.metrics.Clock;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;

/// One thread's access to the records of keys, on which the operations of all data types are built.
///
/// It holds the state of the running command: its database, its time and its counts. It finds records, treats expired
/// ones as missing, and reports changes to the [KeyChangeListener]. [Access] adds the operations themselves. It is a
/// subclass, so that a command reaches both through one object.
///
/// Used by one thread at a time. A thread that works on a slot holds the slot's lock, unless a method needs none.
public abstract class RecordAccess {
    /// The work that a read may spend on copying an expired value to a snapshot. It may have thousands of keys.
    private static final long SNAPSHOT_WORK_PER_READ_MAX = 100;

    private static final int UNCHECKED_NAME_BYTES_MAX = 1 << 20;

    private final Databases databases;
    private final Clock clock;
    private final SlabCache cache;
    private final KeyTable table;
    private final KeyspaceConfig config;
    private final Slice removedKeyView = new Slice();

    private KeyChangeListener listener = KeyChangeListener.NO_OP;
    private boolean reportsChanges;
    private boolean marksKeysUsed = true;
    private boolean isReadCommand;
    private boolean isReplacingKey;
    private boolean isImporting;
    private boolean readsRemoveExpiredKeys;
    private boolean holdsAllLocks;
    private long nowMs;
    private int currentUsageMark;
    private boolean isLfuPolicy;
    private EncodingConfig encodingLimits;
    private int changeCount;
    private long changesOfEarlierCommands;
    private int keyspaceHits;
    private int keyspaceMisses;

    RecordAccess(Databases databases, KeyspaceConfig config, Clock clock, Reclaimer reclaimer, SlabCache cache) {
        this.databases = databases;
        this.config = config;
        this.clock = clock;
        this.cache = cache;
        this.encodingLimits = config.encodingLimits();
        this.table = new KeyTable(
                this, databases, reclaimer, cache, new SizeCounter(config, databases.acquireWriterNumber()));
    }

    /// Called before every command: chooses the database and the time, and resets the counts of the previous command.
    /// Needs no lock.
    ///
    /// @param nowMs a time, or [Access#BEFORE_ANY_EXPIRY]
    public void beginCommand(int database, long nowMs) {
        changesOfEarlierCommands += changeCount;
        changeCount = 0;
        keyspaceHits = 0;
        keyspaceMisses = 0;
        isReplacingKey = false;
        isImporting = false;
        if (database != table.database().number) {
            table.selectDatabase(databases.getOrCreate(database));
        }
        encodingLimits = config.encodingLimits();
        boolean tracksFrequency = config.policy().tracksFrequency();
        if (nowMs != this.nowMs || nowMs == ExpiryTime.BEFORE_ANY_EXPIRY || tracksFrequency != isLfuPolicy) {
            this.nowMs = nowMs;
            long usageTimeMs = nowMs == ExpiryTime.BEFORE_ANY_EXPIRY ? clock.nowMs() : nowMs;
            isLfuPolicy = tracksFrequency;
            currentUsageMark =
                    isLfuPolicy ? Frequency.initialLfuValue(usageTimeMs) : KeyRecord.usageMarkAt(usageTimeMs);
        }
    }

    /// Like [#beginCommand(int, long)], for a client that imports data. No key has expired for it, but it is no
    /// replay.
    public void beginImportCommand(int database) {
        beginCommand(database, ExpiryTime.BEFORE_ANY_EXPIRY);
        isImporting = true;
    }

    /// Whether the command has run before: on a master, or before a restart.
    boolean isReplaying() {
        return nowMs == ExpiryTime.BEFORE_ANY_EXPIRY && !isImporting;
    }

    /// The limits when the command began. Values are sized by them, so CONFIG SET must not change them half-way.
    EncodingConfig encodingLimits() {
        return encodingLimits;
    }

    public Dialect dialect() {
        return config.dialect();
    }

    /// See [KeyspaceConfig#reportedDialect()].
    public Dialect reportedDialect() {
        return config.reportedDialect();
    }

    /// Switches to another database, without resetting the count of changes.
    void selectDatabase(int database) {
        table.selectDatabase(databases.getOrCreate(database));
    }

    /// Whether `maxmemory` allows a value of this size.
    public boolean fitsMaxmemory(long bytes) {
        long maxmemoryBytes = config.maxmemoryBytes();
        return maxmemoryBytes == 0 || bytes <= maxmemoryBytes;
    }

    public int database() {
        return table.database().number;
    }

    public long nowMs() {
        return nowMs;
    }

    /// The current time of the clock, which may differ from the command's time, [#nowMs()].
    public long wallClockMs() {
        return clock.nowMs();
    }

    /// How many changes the command has made; 0 means that there is nothing to journal. Expired and evicted keys do not
    /// count.
    public int changeCount() {
        return changeCount;
    }

    /// All changes since this object was created. From any thread; may be slightly out of date.
    long totalChangeCount() {
        return changesOfEarlierCommands + changeCount;
    }

    /// How many of the command's reads found a key.
    public int hits() {
        return keyspaceHits;
    }

    /// How many of the command's reads did not find their key.
    public int misses() {
        return keyspaceMisses;
    }

    /// Sets whether the caller has locked all slots; initially false. If true, methods that normally take locks
    /// themselves do not.
    public void setHoldsAllLocks(boolean holdsAll) {
        this.holdsAllLocks = holdsAll;
    }

    boolean holdsAllLocks() {
        return holdsAllLocks;
    }

    /// Sets the receiver of changes; initially none.
    public void setListener(KeyChangeListener listener) {
        this.listener = listener;
    }

    /// Sets whether [KeyChangeListener#onChanged(int, Slice, Event)] and
    /// [KeyChangeListener#onAdditionalEvent(int, Slice, Event)] are called; initially false.
    public void setReportsChanges(boolean isEnabled) {
        this.reportsChanges = isEnabled;
    }

    /// Sets whether the command is a read, so that a missing key is reported as [Event#KEYMISS]; initially false.
    public void setReadCommand(boolean isRead) {
        this.isReadCommand = isRead;
    }

    /// Sets whether a read removes an expired key; initially false. If false, and always in import mode, the key is
    /// only hidden. Must be false while iterating over a slot.
    public void setReadsRemoveExpiredKeys(boolean isEnabled) {
        this.readsRemoveExpiredKeys = isEnabled && !config.isImportMode();
    }

    /// Sets whether the command marks its keys as used; initially true, and false for CLIENT NO-TOUCH. Call it after
    /// [#setReadCommand(boolean)], because some eviction policies count only writes.
    public void setMarksKeysUsed(boolean isEnabled) {
        this.marksKeysUsed = isEnabled && !(isReadCommand && config.policy().tracksOnlyModifications());
    }

    /// The thread's memory cache, from which values get their blocks.
    SlabCache cache() {
        return cache;
    }

    KeyTable table() {
        return table;
    }

    /// The usage mark for a new record: the current time or, with an LFU policy, the initial counter.
    int usageMark() {
        return currentUsageMark;
    }

    /// A record's usage mark after one more use: the current time or, with an LFU policy, the updated counter.
    int usageMarkAfterUse(long recordAddress) {
        return isLfuPolicy
                ? Frequency.lfuValueAfterAccess(
                        KeyRecord.usageMark(recordAddress),
                        currentUsageMark,
                        config.lfuDecayMinutes(),
                        config.lfuLogFactor())
                : currentUsageMark;
    }

    boolean isLfuPolicy() {
        return isLfuPolicy;
    }

    /// How often a record is used, from 0 to 255. Valid only with an LFU policy.
    int lfuCounter(long recordAddress) {
        return Frequency.decayedCount(KeyRecord.usageMark(recordAddress), currentUsageMark, config.lfuDecayMinutes());
    }

    /// The record of a key that has not expired, for a read; 0 if there is none.
    long read(Slice key) {
        long recordAddress = table.find(key);
        if (recordAddress == 0 || expireIfDue(recordAddress)) {
            countMiss(key);
            return 0;
        }
        keyspaceHits++;
        if (marksKeysUsed) {
            KeyRecord.setUsageMark(recordAddress, usageMarkAfterUse(recordAddress));
        }
        return recordAddress;
    }

    /// Whether the record that was just found has expired. If so, also removes it if
    /// [#setReadsRemoveExpiredKeys(boolean)] is on. A read leaves it to the background if a snapshot would have to
    /// copy more than a small value first.
    private boolean expireIfDue(long recordAddress) {
        if (!KeyRecord.isExpired(recordAddress, nowMs)) {
            return false;
        }
        boolean mayRemove = isReadCommand
                ? mayReadChangeData() && table.estimateSnapshotWork() <= SNAPSHOT_WORK_PER_READ_MAX
                : readsRemoveExpiredKeys;
        if (mayRemove && hasRoomToRemove(recordAddress)) {
            reportAndRemove(recordAddress, Removal.EXPIRED);
        }
        return true;
    }

    private void countMiss(Slice key) {
        keyspaceMisses++;
        if (isReadCommand) {
            reportEvent(key, Event.KEYMISS);
        }
    }

    /// The record of a key that has not expired, without marking the key as used; 0 if there is none.
    long readWithoutTouch(Slice key) {
        long recordAddress = table.find(key);
        if (recordAddress == 0 || expireIfDue(recordAddress)) {
            countMiss(key);
            return 0;
        }
        keyspaceHits++;
        return recordAddress;
    }

    /// Like [#read(Slice)], for a key that must have this type.
    ///
    /// @throws WrongTypeException if it has another one
    long read(Slice key, int type) {
        return requireType(read(key), type);
    }

    /// Like [#read(Slice, int)], for a command that stores a result computed from the value. An expired key is removed
    /// first, so that replicas, which do not expire keys themselves, get the same result.
    long readSourceForWrite(Slice key, int type) {
        return requireType(readSourceForWrite(key), type);
    }

    /// Like [#readSourceForWrite(Slice, int)], for a value of any type.
    long readSourceForWrite(Slice key) {
        long recordAddress = findForWrite(key);
        reportLookupByWrite(key, recordAddress != 0);
        return recordAddress;
    }

    /// Counts a hit or a miss for a write that returns a value or computes from it, and reports a miss.
    public void reportLookupByWrite(Slice key, boolean isHit) {
        listener.onLookupByWrite(isHit);
        if (!isHit) {
            reportEvent(key, Event.KEYMISS);
        }
    }

    /// Removes the found record, because the command has given its key an expiry time in the past.
    void removeForPastTime(Slice key) {
        table.removeFoundRecord();
        if (dialect().has(Behavior.PAST_TIME_EXPIRES)) {
            listener.onExpiredAtOnce(1, 0);
            reportChange(key, Event.EXPIRED);
        } else {
            reportChange(key, Event.DEL);
        }
    }

    void countFieldExpiredAtOnce() {
        listener.onExpiredAtOnce(0, 1);
    }

    /// Notes that a value is not stored, because its expiry time is in the past.
    public void countDiscardedWrite() {
        if (dialect().has(Behavior.DISCARDED_WRITE_COUNTS_AS_EXPIRED)) {
            listener.onExpiredAtOnce(1, 0);
        }
    }

    /// The record of a key that will be changed, replaced or removed; 0 if there is none. Marks the key as used. An
    /// expired one is removed first.
    long findForWrite(Slice key) {
        long recordAddress = table.find(key);
        if (recordAddress == 0) {
            return 0;
        }
        if (KeyRecord.isExpired(recordAddress, nowMs)) {
            reportAndRemove(recordAddress, Removal.EXPIRED);
            table.find(key);
            return 0;
        }
        if (marksKeysUsed) {
            KeyRecord.setUsageMark(recordAddress, usageMarkAfterUse(recordAddress));
        }
        return recordAddress;
    }

    /// Like [#findForWrite(Slice)], for a key that must have this type, and whose value may then be changed in
    /// place.
    ///
    /// @throws WrongTypeException if it has another one
    long findForWrite(Slice key, int type) {
        long recordAddress = requireType(findForWrite(key), type);
        if (recordAddress != 0) {
            table.copyToSnapshotBeforeChange();
        }
        return recordAddress;
    }

    private static long requireType(long recordAddress, int type) {
        if (recordAddress != 0 && KeyRecord.type(recordAddress) != type) {
            throw WrongTypeException.INSTANCE;
        }
        return recordAddress;
    }

    /// Whether the process has room to journal the removal of a key. Clients cannot create a name that is too long for
    /// that, but masters and files can.
    static boolean hasRoomToRemove(long recordAddress) {
        return hasRoomToJournalNames(KeyRecord.keyLength(recordAddress));
    }

    /// Whether the process has room for the record of a removal with names of this length, and for the journal's copy.
    static boolean hasRoomToJournalNames(long nameBytes) {
        return nameBytes <= UNCHECKED_NAME_BYTES_MAX || 2 * nameBytes <= MemoryCeiling.PROCESS.unreservedRoomBytes();
    }

    /// Reports the removal of the found record, then removes it.
    void reportAndRemove(long recordAddress, Removal reason) {
        changesOfEarlierCommands++;
        listener.beforeRemoval(table.database().number, KeyRecord.key(recordAddress, removedKeyView), reason);
        table.removeFoundRecord();
    }

    /// See [KeyChangeListener#needsBackPressure()].
    boolean needsBackPressure() {
        return listener.needsBackPressure();
    }

    /// See [KeyChangeListener#mayExpireInBackground(Slice)].
    boolean mayExpireInBackground(long recordAddress) {
        return listener.mayExpireInBackground(KeyRecord.key(recordAddress, removedKeyView));
    }

    /// Called before many expired keys or fields are removed or looked at.
    void beforeSlowExpiryWork() {
        listener.beforeSlowExpiryWork();
    }

    /// See [KeyChangeListener#onAwaitingLock(int)].
    void onAwaitingLock(int slot) {
        listener.onAwaitingLock(slot);
    }

    /// Notifies the listener that a string is about to be copied, which may be slow. Call it before anything changes.
    void beforeStringCopy(long recordAddress) {
        if (KeyRecord.isString(recordAddress)) {
            listener.beforeStringCopy(KeyRecord.valueLength(recordAddress));
        }
    }

    /// Like [#beforeStringCopy(long)], for a new string or tree of this size.
    void beforeAllocation(long bytes) {
        listener.beforeStringCopy(bytes);
    }

    /// See [KeyChangeListener#beforeResultGrows(long, long)].
    void beforeResultGrows(long bytes, long bytesNeededToFinish) {
        listener.beforeResultGrows(bytes, bytesNeededToFinish);
    }

    /// Whether a read may now remove an expired key, or cache a result: see [#setReadsRemoveExpiredKeys(boolean)].
    public boolean mayReadChangeData() {
        return readsRemoveExpiredKeys && !listener.needsBackPressure() && !listener.mustReadsAvoidChanges();
    }

    /// See [KeyChangeListener#onResultCached(int, Slice, int, Slice)].
    void reportCachedResult(Slice key, int offset, Slice bytes) {
        listener.onResultCached(table.database().number, key, offset, bytes);
    }

    /// Called before expired fields of a hash are removed.
    ///
    /// @param removesKey whether the hash has no other fields
    void reportExpiredFields(Slice key, FieldNames fields, boolean removesKey) {
        listener.fieldsExpired(table.database().number, key, fields, removesKey);
    }

    /// See [KeyChangeListener#onSlotSwept()].
    void reportSlotSwept() {
        listener.onSlotSwept();
    }

    /// Counts a change of the command, and reports it.
    void reportChange(Slice key, Event event) {
        changeCount++;
        if (reportsChanges) {
            listener.onChanged(table.database().number, key, event);
        }
    }

    /// Counts a change of the command that causes no event and does not concern a client's WATCH.
    void reportSilentChange(Slice key) {
        changeCount++;
        if (reportsChanges) {
            listener.onSilentChange(table.database().number, key);
        }
    }

    /// Reports an additional event for a change that was already counted.
    void reportEvent(Slice key, Event event) {
        if (reportsChanges) {
            listener.onAdditionalEvent(table.database().number, key, event);
        }
    }

    /// Names the fields of a hash to which the event that was just reported applies.
    void reportFields(Slice key, Event event, FieldNames fields) {
        if (reportsChanges) {
            listener.onFieldsOfEvent(table.database().number, key, event, fields);
        }
    }

    /// Reports a new record as a new key, unless it follows [#markNextKeyAsReplacement()].
    void reportNewKey(Slice key) {
        if (!isReplacingKey) {
            reportEvent(key, Event.NEW);
        }
        isReplacingKey = false;
    }

    /// Notes that the next record takes the place of one that the command has just removed, so its key is not new.
    void markNextKeyAsReplacement() {
        isReplacingKey = true;
    }

    /// Reports that the found record will get another value. Called by the method that changes the value. For a new
    /// key, [KeyTable#createRecord] reports [Event#NEW].
    void reportOverwrite(Slice key, long recordAddress, int type) {
        if (reportsChanges) {
            reportReplacedType(key, KeyRecord.type(recordAddress), type);
        }
    }

    /// Reports that a key has got another value, unless `oldType` is [Type#NONE].
    void reportReplacedType(Slice key, int oldType, int newType) {
        if (oldType != Type.NONE) {
            reportEvent(key, Event.OVERWRITTEN);
            if (oldType != newType) {
                reportEvent(key, Event.TYPE_CHANGED);
            }
        }
    }
}
