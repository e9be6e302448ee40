package io.redpoll.node.rdb;

import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;

/// Puts the entries of [RdbPart]s into a keyspace. Used by one thread at a time, which holds no slot lock.
final class RdbPartLoader implements AutoCloseable {
    /// How many keys are prefetched into the CPU cache together.
    private static final int PREFETCH_BATCH_KEYS = 64;

    private final long fileAddress;
    private final Keyspace keyspace;
    private final long nowMs;
    private volatile boolean dropsExpiredKeys;
    private final Access access;
    private final KeyspaceRdbSink sink;
    private final Slice[] prefetchedKeys = new Slice[PREFETCH_BATCH_KEYS];

    // The hash and the slot of each key of a part.
    private final long[] keyHashes = new long[RdbPart.ENTRIES_MAX];
    private final int[] keySlots = new int[RdbPart.ENTRIES_MAX];

    private long expiredKeysSkipped;
    private long emptyKeysSkipped;

    // The attributes of the next entry.
    private long expiresAtMs;
    private long idleSeconds;
    private int lfuFrequency;

    /// @param fileAddress where the file's bytes are
    /// @param dropsExpiredKeys whether expired keys are left out
    RdbPartLoader(long fileAddress, Keyspace keyspace, long nowMs, boolean dropsExpiredKeys) {
        this.fileAddress = fileAddress;
        this.keyspace = keyspace;
        this.nowMs = nowMs;
        this.dropsExpiredKeys = dropsExpiredKeys;
        this.access = keyspace.openAccess();
        this.sink = KeyspaceRdbSink.forFile(access);
        for (int i = 0; i < PREFETCH_BATCH_KEYS; i++) {
            prefetchedKeys[i] = new Slice();
        }
    }

    /// From now on, expired keys are loaded, too.
    void keepExpiredKeys() {
        dropsExpiredKeys = false;
    }

    /// Loads all of a part.
    ///
    /// @return how many entries were left out because they had expired
    /// @throws RdbException with the position in the file
    long loadAndCountExpiredKeys(RdbPart part) throws RdbException {
        var reader = new RdbReader(fileAddress + part.startPosition, part.sizeBytes());
        int entryIndex = 0;
        try (reader) {
            for (; entryIndex < part.entryCount(); entryIndex++) {
                reader.seek(part.keyOffset(entryIndex));
                var key = reader.readKey();
                keyHashes[entryIndex] = key.hash();
                keySlots[entryIndex] = key.slot();
            }
            access.beginCommand(part.database, Access.BEFORE_ANY_EXPIRY);
            expiredKeysSkipped = 0;
            emptyKeysSkipped = 0;
            int sameSlotEndIndex = 0;
            for (entryIndex = 0; entryIndex < part.entryCount(); ) {
                if (entryIndex % PREFETCH_BATCH_KEYS == 0) {
                    prefetchKeys(part, entryIndex, reader);
                }
                if (entryIndex == sameSlotEndIndex) {
                    sameSlotEndIndex = endOfEntriesInSameSlot(part, entryIndex);
                    access.expectKeysInSlot(sameSlotEndIndex - entryIndex);
                }
                int slot = keySlots[entryIndex];
                int endIndex = Math.min(
                        sameSlotEndIndex, entryIndex / PREFETCH_BATCH_KEYS * PREFETCH_BATCH_KEYS + PREFETCH_BATCH_KEYS);
                keyspace.locks().lock(slot);
                try {
                    for (; entryIndex < endIndex; entryIndex++) {
                        loadEntry(entryIndex, part.database, reader);
                    }
                } finally {
                    keyspace.locks().unlock(slot);
                }
            }
        } catch (RdbException e) {
            throw e.withPosition(
                    part.startPosition + reader.position(), part.startPosition + part.entryOffset(entryIndex));
        }
        return expiredKeysSkipped;
    }

    /// How many entries of the last part were left out because they are collections without elements.
    long emptyKeysSkipped() {
        return emptyKeysSkipped;
    }

    /// The end index (exclusive) of the run of entries that starts at `firstEntryIndex` and is in one slot. Our
    /// own files are ordered by slot.
    private int endOfEntriesInSameSlot(RdbPart part, int firstEntryIndex) {
        int endIndex = firstEntryIndex + 1;
        while (endIndex < part.entryCount() && keySlots[endIndex] == keySlots[firstEntryIndex]) {
            endIndex++;
        }
        return endIndex;
    }

    private void prefetchKeys(RdbPart part, int firstEntryIndex, RdbReader reader) throws RdbException {
        int prefetchCount = 0;
        for (int entryIndex = firstEntryIndex;
                entryIndex < Math.min(part.entryCount(), firstEntryIndex + PREFETCH_BATCH_KEYS);
                entryIndex++) {
            reader.seek(part.keyOffset(entryIndex));
            if (reader.isNextStringPlain()) {
                prefetchedKeys[prefetchCount++].point(readKey(entryIndex, reader));
            }
        }
        access.prefetch(prefetchedKeys, prefetchCount);
        reader.seek(part.entryOffset(firstEntryIndex));
    }

    private Slice readKey(int entryIndex, RdbReader reader) throws RdbException {
        var key = reader.readKey();
        return key.point(key.address(), key.length(), keyHashes[entryIndex], keySlots[entryIndex]);
    }

    private void loadEntry(int entryIndex, int database, RdbReader reader) throws RdbException {
        expiresAtMs = Strings.NO_EXPIRY;
        idleSeconds = -1;
        lfuFrequency = -1;
        int type = reader.readByte();
        while (isKeyMetadataOpcode(type)) {
            readKeyMetadata(type, reader);
            type = reader.readByte();
        }
        var key = readKey(entryIndex, reader);
        try {
            loadValue(key, type, reader);
        } catch (RdbException e) {
            throw e.withKey(key, database);
        }
    }

    private void loadValue(Slice key, int type, RdbReader reader) throws RdbException {
        if (dropsExpiredKeys && expiresAtMs != Strings.NO_EXPIRY && expiresAtMs <= nowMs) {
            reader.readValue(type, RdbSink.NO_OP);
            expiredKeysSkipped++;
            return;
        }
        sink.beginValue(key, expiresAtMs);
        boolean hasElements = reader.readValue(type, sink);
        sink.endValue();
        if (!hasElements) {
            emptyKeysSkipped++;
            return;
        }
        if (idleSeconds >= 0) {
            access.keys().setIdleSeconds(key, idleSeconds);
        }
        if (lfuFrequency >= 0) {
            access.keys().setLfuCounter(key, lfuFrequency);
        }
    }

    /// Whether this byte begins an attribute of the next entry.
    static boolean isKeyMetadataOpcode(int opcode) {
        return switch (opcode) {
            case RdbOpcode.EXPIRES_MS,
                    RdbOpcode.EXPIRES_SECONDS,
                    RdbOpcode.IDLE_SECONDS,
                    RdbOpcode.LFU_FREQUENCY,
                    RdbOpcode.MODULE_KEY_METADATA -> true;
            default -> false;
        };
    }

    /// Skips the bytes after the first byte of an attribute.
    static void skipKeyMetadata(int opcode, RdbReader reader, UnsupportedContent unsupported) throws RdbException {
        switch (opcode) {
            case RdbOpcode.MODULE_KEY_METADATA -> unsupported.skipModuleKeyMetadata(reader);
            case RdbOpcode.EXPIRES_MS -> reader.skip(Long.BYTES);
            case RdbOpcode.EXPIRES_SECONDS -> reader.skip(Integer.BYTES);
            case RdbOpcode.IDLE_SECONDS -> reader.readCount();
            default -> reader.skip(1);
        }
    }

    private void readKeyMetadata(int opcode, RdbReader reader) throws RdbException {
        switch (opcode) {
            case RdbOpcode.EXPIRES_MS -> expiresAtMs = Math.max(Access.BEFORE_ANY_EXPIRY + 1, reader.readLongLE());
            case RdbOpcode.EXPIRES_SECONDS ->
                expiresAtMs = Math.max(Access.BEFORE_ANY_EXPIRY + 1, reader.readIntLE() * 1000L);
            case RdbOpcode.IDLE_SECONDS -> idleSeconds = reader.readCount();
            case RdbOpcode.MODULE_KEY_METADATA -> reader.skipModuleKeyMetadata(_ -> {});
            default -> lfuFrequency = reader.readByte();
        }
    }

    @Override
    public void close() {
        access.close();
    }
}
