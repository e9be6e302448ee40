package io.redpoll.node.rdb;

import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;

/// Puts the entries of [RdbPart]s into a keyspace. Used by one thread at a time, which holds no slot lock.
final class RdbPartLoader implements AutoCloseable {
    /// How many keys are prefetched into the CPU cache together.
    private static final int BATCH = 64;

    private final long address;
    private final Keyspace keyspace;
    private final long nowMs;
    private volatile boolean dropsExpired;
    private final Access access;
    private final KeyspaceRdbSink value;
    private final Slice[] touched = new Slice[BATCH];

    // The hash and the slot of each key of a part.
    private final long[] hashes = new long[RdbPart.ENTRIES_MAX];
    private final int[] slots = new int[RdbPart.ENTRIES_MAX];

    private long expired;
    private long empty;

    // The attributes of the next entry.
    private long expiresAtMs;
    private long idleSeconds;
    private int frequency;

    /// @param address where the file's bytes are
    /// @param dropsExpired whether expired keys are left out
    RdbPartLoader(long address, Keyspace keyspace, long nowMs, boolean dropsExpired) {
        this.address = address;
        this.keyspace = keyspace;
        this.nowMs = nowMs;
        this.dropsExpired = dropsExpired;
        this.access = keyspace.access();
        this.value = KeyspaceRdbSink.forFile(access);
        for (int i = 0; i < BATCH; i++) {
            touched[i] = new Slice();
        }
    }

    /// From now on, expired keys are loaded, too.
    void keepExpired() {
        dropsExpired = false;
    }

    /// Loads all of a part.
    ///
    /// @return how many entries were left out because they had expired
    /// @throws RdbException with the position in the file
    long run(RdbPart part) throws RdbException {
        var reader = new RdbReader(address + part.from, part.bytes());
        int entry = 0;
        try (reader) {
            for (; entry < part.count(); entry++) {
                reader.seek(part.key(entry));
                var key = reader.key();
                hashes[entry] = key.hash();
                slots[entry] = key.slot();
            }
            access.begin(part.database, Access.BEFORE_ALL);
            expired = 0;
            empty = 0;
            int slotEnd = 0;
            for (entry = 0; entry < part.count(); ) {
                if (entry % BATCH == 0) {
                    touch(part, entry, reader);
                }
                if (entry == slotEnd) {
                    slotEnd = slotEnd(part, entry);
                    access.expect(slotEnd - entry);
                }
                int slot = slots[entry];
                int end = Math.min(slotEnd, entry / BATCH * BATCH + BATCH);
                keyspace.locks().lock(slot);
                try {
                    for (; entry < end; entry++) {
                        load(entry, reader);
                    }
                } finally {
                    keyspace.locks().unlock(slot);
                }
            }
        } catch (RdbException e) {
            throw e.at(part.from + reader.position(), part.from + part.start(entry));
        }
        return expired;
    }

    /// How many entries of the last part were left out because they are collections without elements.
    long empty() {
        return empty;
    }

    /// The end index (exclusive) of the run of entries that starts at `first` and is in one slot. Our own files are
    /// ordered by slot.
    private int slotEnd(RdbPart part, int first) {
        int end = first + 1;
        while (end < part.count() && slots[end] == slots[first]) {
            end++;
        }
        return end;
    }

    private void touch(RdbPart part, int first, RdbReader reader) throws RdbException {
        int count = 0;
        for (int entry = first; entry < Math.min(part.count(), first + BATCH); entry++) {
            reader.seek(part.key(entry));
            if (reader.isPlain()) {
                touched[count++].point(key(entry, reader));
            }
        }
        access.touch(touched, count);
        reader.seek(part.start(first));
    }

    private Slice key(int entry, RdbReader reader) throws RdbException {
        var key = reader.key();
        return key.point(key.address(), key.length(), hashes[entry], slots[entry]);
    }

    private void load(int entry, RdbReader reader) throws RdbException {
        expiresAtMs = Strings.NO_EXPIRY;
        idleSeconds = -1;
        frequency = -1;
        int type = reader.oneByte();
        while (isAttribute(type)) {
            attribute(type, reader);
            type = reader.oneByte();
        }
        var key = key(entry, reader);
        if (dropsExpired && expiresAtMs != Strings.NO_EXPIRY && expiresAtMs <= nowMs) {
            reader.value(type, RdbSink.IGNORING);
            expired++;
            return;
        }
        value.begin(key, expiresAtMs);
        boolean has = reader.value(type, value);
        value.end();
        if (!has) {
            empty++;
            return;
        }
        if (idleSeconds >= 0) {
            access.keys().idle(key, idleSeconds);
        }
        if (frequency >= 0) {
            access.keys().frequency(key, frequency);
        }
    }

    /// Whether this byte begins an attribute of the next entry.
    static boolean isAttribute(int code) {
        return switch (code) {
            case RdbOpcode.EXPIRES_MS, RdbOpcode.EXPIRES_SECONDS, RdbOpcode.IDLE, RdbOpcode.FREQUENCY -> true;
            default -> false;
        };
    }

    /// Skips the bytes after the first byte of an attribute.
    static void skipAttribute(int code, RdbReader reader) throws RdbException {
        switch (code) {
            case RdbOpcode.EXPIRES_MS -> reader.skip(Long.BYTES);
            case RdbOpcode.EXPIRES_SECONDS -> reader.skip(Integer.BYTES);
            case RdbOpcode.IDLE -> reader.count();
            default -> reader.skip(1);
        }
    }

    private void attribute(int code, RdbReader reader) throws RdbException {
        switch (code) {
            case RdbOpcode.EXPIRES_MS -> expiresAtMs = Math.max(Access.BEFORE_ALL + 1, reader.littleEndian());
            case RdbOpcode.EXPIRES_SECONDS ->
                expiresAtMs = Math.max(Access.BEFORE_ALL + 1, reader.littleEndianInt() * 1000L);
            case RdbOpcode.IDLE -> idleSeconds = reader.count();
            default -> frequency = reader.oneByte();
        }
    }

    @Override
    public void close() {
        access.close();
    }
}
