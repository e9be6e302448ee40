package io.redpoll.node.rdb;

import io.redpoll.node.store.Access;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.Type;
import io.redpoll.node.store.stream.SharedNames;
import io.redpoll.node.store.stream.StreamConsumer;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespLimits;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// Stores the values that are read from RDB data, one key after another. Each key's slot is locked meanwhile.
public final class KeyspaceRdbSink implements RdbSink {
    /// The name of the command, the key and the ID.
    private static final int XADD_LEADING_ARGUMENTS = 3;

    private final Access access;
    private final boolean preservesStreamChunks;
    private Slice key = new Slice();
    private long expiresAtMs = Strings.NO_EXPIRY;
    private int currentValueType = Type.NONE;

    // Whether the RDB data of the current stream says how many entries each group has read.
    private boolean hasEntriesReadCounter;
    private @Nullable StreamGroup currentGroup;
    private @Nullable StreamConsumer currentConsumer;

    // The consumer that gets the next active time.
    private int nextGroupIndex;
    private int nextConsumerIndex;

    /// The names of a stream's chunk whose first entry comes next.
    private @Nullable SharedNames chunkFieldNames;

    private KeyspaceRdbSink(Access access, boolean preservesStreamChunks) {
        this.access = access;
        this.preservesStreamChunks = preservesStreamChunks;
    }

    /// Streams keep the chunks that they have in the file, so that they do not grow.
    static KeyspaceRdbSink forFile(Access access) {
        return new KeyspaceRdbSink(access, true);
    }

    /// Streams get new chunks, because a client could make those of a payload so long that searches in them are slow.
    public static KeyspaceRdbSink forDumpPayload(Access access) {
        return new KeyspaceRdbSink(access, false);
    }

    /// Begins a new value, which replaces the one at the key.
    ///
    /// @param newExpiryMs a time, or [Strings#NO_EXPIRY]
    public void beginValue(Slice newKey, long newExpiryMs) {
        access.requireRoomUnderLoadLimit(newKey.length());
        key = newKey;
        expiresAtMs = newExpiryMs;
        currentValueType = Type.NONE;
    }

    /// Called after the last element.
    public void endValue() {
        switch (currentValueType) {
            case Type.HASH -> access.hashes().finishChanges(Event.RESTORE);
            case Type.LIST -> access.lists().finishChanges(Event.RESTORE);
            case Type.SET -> access.sets().finishChanges(Event.RESTORE);
            case Type.SORTED_SET -> access.sortedSets().finishChanges(Event.RESTORE);
            case Type.STREAM -> access.streams().finishChanges(Event.RESTORE);
            case Type.NONE -> {}
            default -> access.moduleValues().reportChange(key, Event.RESTORE);
        }
        if (expiresAtMs != Strings.NO_EXPIRY && currentValueType != Type.NONE) {
            access.keys().expireSilently(key, expiresAtMs);
        }
    }

    /// Whether this is the first element of the value.
    private boolean beginValueIfFirstElement(int type) {
        if (currentValueType == type) {
            return false;
        }
        deleteOldValueAndSetType(type);
        return true;
    }

    private void deleteOldValueAndSetType(int type) {
        currentValueType = type;
        access.keys().deleteSilently(key);
    }

    @Override
    public void onString(Slice value) {
        access.requireRoomUnderLoadLimit(value.length());
        access.strings().set(key, value, expiresAtMs, Event.RESTORE);
    }

    @Override
    public void onHashField(Slice field, Slice value, long fieldExpiresAtMs) {
        access.requireRoomUnderLoadLimit((long) field.length() + value.length());
        if (beginValueIfFirstElement(Type.HASH)) {
            access.hashes().openForWrite(key);
        }
        access.hashes().put(field, value);
        if (fieldExpiresAtMs != Strings.NO_EXPIRY) {
            access.hashes().expireAt(field, fieldExpiresAtMs);
        }
    }

    @Override
    public void onSetMember(Slice member) {
        access.requireRoomUnderLoadLimit(member.length());
        if (beginValueIfFirstElement(Type.SET)) {
            access.sets().openForWrite(key);
        }
        access.sets().add(member);
    }

    @Override
    public void onListElement(Slice element) {
        access.requireRoomUnderLoadLimit(element.length());
        if (beginValueIfFirstElement(Type.LIST)) {
            access.lists().openForWrite(key);
        }
        access.lists().push(false, element);
    }

    @Override
    public void onSortedSetMember(Slice member, double score) {
        access.requireRoomUnderLoadLimit(member.length());
        if (beginValueIfFirstElement(Type.SORTED_SET)) {
            access.sortedSets().openForWrite(key);
        }
        access.sortedSets().loadMember(member, score);
    }

    @Override
    public void onModuleValue(RdbModuleValue value) throws RdbException {
        access.requireRoomUnderLoadLimit(value.memoryBytes());
        var values = access.moduleValues();
        long rootAddress = value.loadAndReturnRootAddress(values.cache());
        deleteOldValueAndSetType(value.type().typeCode());
        values.createKey(key, value.type(), rootAddress);
    }

    @Override
    public void onStreamChunk(SharedNames fieldNames) {
        chunkFieldNames = fieldNames;
    }

    @Override
    public void onStreamEntry(StreamId id, IntFunction<Slice> fieldsAndValues, int fieldCount) {
        // The append-only file may get the entry as one XADD, whose arguments must fit into the heap at the next start.
        if (2L * fieldCount + XADD_LEADING_ARGUMENTS > RespLimits.FROM_MASTER.argumentsMax()) {
            access.refuseIfApplyingMasterData();
        }
        long entryBytes = 0;
        for (int i = 0; i < 2 * fieldCount; i++) {
            entryBytes += fieldsAndValues.apply(i).length();
        }
        access.requireRoomUnderLoadLimit(entryBytes);
        createStreamIfAbsent();
        if (preservesStreamChunks) {
            access.streams().loadEntry(id, fieldsAndValues, fieldCount, chunkFieldNames);
        } else {
            access.streams().append(id, fieldsAndValues, 0, fieldCount);
        }
        chunkFieldNames = null;
    }

    private void createStreamIfAbsent() {
        if (beginValueIfFirstElement(Type.STREAM)) {
            access.streams().openForWrite(key);
            access.streams().createEmptyStream();
        }
    }

    @Override
    public void onStreamMetadata(StreamId lastId, StreamId maxDeletedId, long entriesAdded, boolean hasEntriesRead) {
        createStreamIfAbsent(); // if the stream has no entries
        access.streams().setMetadata(lastId, entriesAdded, maxDeletedId);
        hasEntriesReadCounter = hasEntriesRead;
        nextGroupIndex = 0;
        nextConsumerIndex = 0;
    }

    @Override
    public void onProducerSettings(int retentionSeconds, int idsPerProducerMax, long idsAdded, long duplicateCount) {
        var ids = access.streams().producerIds();
        ids.setRetention(retentionSeconds, idsPerProducerMax);
        ids.setCounters(idsAdded, duplicateCount);
    }

    @Override
    public void onProducer(Slice name) {
        access.requireRoomUnderLoadLimit(name.length());
        access.streams().producerIds().openProducer(name);
    }

    @Override
    public void onIdempotencyId(Slice idempotencyId, StreamId entryId) {
        access.requireRoomUnderLoadLimit(idempotencyId.length());
        access.streams().producerIds().add(idempotencyId, entryId);
    }

    @Override
    public void onProducerEnd() {
        access.streams().producerIds().closeProducer();
    }

    @Override
    public void onConsumerGroup(Slice name, StreamId lastDeliveredId, long entriesRead) {
        access.requireRoomUnderLoadLimit(name.length());
        var stream = access.streams();
        stream.groups()
                .create(
                        name,
                        lastDeliveredId,
                        hasEntriesReadCounter ? entriesRead : stream.content().entriesAddedUpTo(lastDeliveredId));
        currentGroup = stream.content().findGroup(name);
    }

    @Override
    public void onConsumer(Slice name, long seenAtMs, long activeAtMs) {
        access.requireRoomUnderLoadLimit(name.length());
        currentConsumer =
                access.streams().groups().createConsumer(Objects.requireNonNull(currentGroup), name, seenAtMs);
        currentConsumer.setActiveTimeMs(activeAtMs);
    }

    @Override
    public void onPendingEntry(StreamId id, long deliveredAtMs, long deliveryCount) {
        access.requireRoomUnderLoadLimit(0);
        access.streams()
                .groups()
                .recordDelivery(
                        Objects.requireNonNull(currentGroup),
                        Objects.requireNonNull(currentConsumer),
                        id.ms(),
                        id.seq(),
                        deliveredAtMs,
                        deliveryCount);
    }

    @Override
    public void onConsumerActiveTime(long activeAtMs) {
        var content = access.streams().content();
        while (nextConsumerIndex == content.group(nextGroupIndex).consumerCount()) {
            nextGroupIndex++;
            nextConsumerIndex = 0;
        }
        content.group(nextGroupIndex).consumer(nextConsumerIndex++).setActiveTimeMs(activeAtMs);
    }

    @Override
    public void onReleasedEntry(StreamId id, long deliveryCount) {
        access.requireRoomUnderLoadLimit(0);
        access.streams().groups().release(Objects.requireNonNull(currentGroup), id, deliveryCount);
    }
}
