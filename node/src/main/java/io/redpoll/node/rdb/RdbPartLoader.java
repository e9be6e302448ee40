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
    private volatile boolean dropsExpired;
    private final Access access;
    private final KeyspaceRdbSink sink;
    private final Slice[] prefetchedKeys = new Slice[PREFETCH_BATCH_KEYS];

    // The hash and the slot of each key of a part.
    private final long[] hashes = new long[RdbPart.ENTRIES_MAX];
    private final int[] slots = new int[RdbPart.ENTRIES_MAX];

    private long expiredKeysSkipped;
    private long emptyKeysSkipped;

    // The attributes of the next entry.
    private long expiresAtMs;
    private long idleSeconds;
    private int lfuFrequency;

    /// @param fileAddress where the file's bytes are
    /// @param dropsExpired whether expired keys are left out
    RdbPartLoader(long fileAddress, Keyspace keyspace, long nowMs, boolean dropsExpired) {
        this.fileAddress = fileAddress;
        this.keyspace = keyspace;
        this.nowMs = nowMs;
        this.dropsExpired = dropsExpired;
        this.access = keyspace.openAccess();
        this.sink = KeyspaceRdbSink.forFile(access);
        for (int i = 0; i < PREFETCH_BATCH_KEYS; i++) {
            prefetchedKeys[i] = new Slice();
        }
    }

    /// From now on, expired keys are loaded, too.
    void keepExpiredKeys() {
        dropsExpired = false;
    }

    /// Loads all of a part.
    ///
    /// @return how many entries were left out because they had expired
    /// @throws RdbException with the position in the file
    long load(RdbPart part) throws RdbException {
        var reader = new RdbReader(fileAddress + part.startPosition, part.bytes());
        int entry = 0;
        try (reader) {
            for (; entry < part.entryCount(); entry++) {
                reader.seek(part.keyOffset(entry));
                var key = reader.readKey();
                hashes[entry] = key.hash();
                slots[entry] = key.slot();
            }
            access.beginCommand(part.database, Access.BEFORE_ANY_EXPIRY);
            expiredKeysSkipped = 0;
            emptyKeysSkipped = 0;
            int slotEnd = 0;
            for (entry = 0; entry < part.entryCount(); ) {
                if (entry % PREFETCH_BATCH_KEYS == 0) {
                    prefetchKeys(part, entry, reader);
                }
                if (entry == slotEnd) {
                    slotEnd = endOfEntriesInSameSlot(part, entry);
                    access.expectKeysInSlot(slotEnd - entry);
                }
                int slot = slots[entry];
                int end = Math.min(slotEnd, entry / PREFETCH_BATCH_KEYS * PREFETCH_BATCH_KEYS + PREFETCH_BATCH_KEYS);
                keyspace.locks().lock(slot);
                try {
                    for (; entry < end; entry++) {
                        loadEntry(entry, reader);
                    }
                } finally {
                    keyspace.locks().unlock(slot);
                }
            }
        } catch (RdbException e) {
            throw e.withPosition(part.startPosition + reader.position(), part.startPosition + part.entryOffset(entry));
        }
        return expiredKeysSkipped;
    }

    /// How many entries of the last part were left out because they are collections without elements.
    long emptyKeysSkipped() {
        return emptyKeysSkipped;
    }

    /// The end index (exclusive) of the run of entries that starts at `first` and is in one slot. Our own files are
    /// ordered by slot.
    private int endOfEntriesInSameSlot(RdbPart part, int first) {
        int end = first + 1;
        while (end < part.entryCount() && slots[end] == slots[first]) {
            end++;
        }
        return end;
    }

    private void prefetchKeys(RdbPart part, int first, RdbReader reader) throws RdbException {
        int count = 0;
        for (int entry = first; entry < Math.min(part.entryCount(), first + PREFETCH_BATCH_KEYS); entry++) {
            reader.seek(part.keyOffset(entry));
            if (reader.isNextStringPlain()) {
                prefetchedKeys[count++].point(readKey(entry, reader));
            }
        }
        access.prefetch(prefetchedKeys, count);
        reader.seek(part.entryOffset(first));
    }

    private Slice readKey(int entry, RdbReader reader) throws RdbException {
        var key = reader.readKey();
        return key.point(key.address(), key.length(), hashes[entry], slots[entry]);
    }

    private void loadEntry(int entry, RdbReader reader) throws RdbException {
        expiresAtMs = Strings.NO_EXPIRY;
        idleSeconds = -1;
        lfuFrequency = -1;
        int type = reader.readByte();
        while (isKeyMetadataOpcode(type)) {
            readKeyMetadata(type, reader);
            type = reader.readByte();
        }
        var key = readKey(entry, reader);
        if (dropsExpired && expiresAtMs != Strings.NO_EXPIRY && expiresAtMs <= nowMs) {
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
    static boolean isKeyMetadataOpcode(int code) {
        return switch (code) {
            case RdbOpcode.EXPIRES_MS, RdbOpcode.EXPIRES_SECONDS, RdbOpcode.IDLE, RdbOpcode.LFU_FREQUENCY -> true;
            default -> false;
        };
    }

    /// Skips the bytes after the first byte of an attribute.
    static void skipKeyMetadata(int code, RdbReader reader) throws RdbException {
        switch (code) {
            case RdbOpcode.EXPIRES_MS -> reader.skip(Long.BYTES);
            case RdbOpcode.EXPIRES_SECONDS -> reader.skip(Integer.BYTES);
            case RdbOpcode.IDLE -> reader.readCount();
            default -> reader.skip(1);
        }
    }

    private void readKeyMetadata(int code, RdbReader reader) throws RdbException {
        switch (code) {
            case RdbOpcode.EXPIRES_MS -> expiresAtMs = Math.max(Access.BEFORE_ANY_EXPIRY + 1, reader.readLongLE());
            case RdbOpcode.EXPIRES_SECONDS ->
                expiresAtMs = Math.max(Access.BEFORE_ANY_EXPIRY + 1, reader.readIntLE() * 1000L);
            case RdbOpcode.IDLE -> idleSeconds = reader.readCount();
            default -> lfuFrequency = reader.readByte();
        }
    }

    @Override
    public void close() {
        access.close();
    }
}
