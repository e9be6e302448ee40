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
    private int currentType = Type.NONE;

    // Whether the RDB data of the current stream says how many entries each group has read.
    private boolean hasEntriesReadCounter;
    private @Nullable StreamGroup group;
    private @Nullable StreamConsumer consumer;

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
    public static KeyspaceRdbSink forPayload(Access access) {
        return new KeyspaceRdbSink(access, false);
    }

    /// Begins a new value, which replaces the one at the key.
    ///
    /// @param newExpiryMs a time, or [Strings#NO_EXPIRY]
    public void beginValue(Slice newKey, long newExpiryMs) {
        access.requireRoomUnderLoadLimit(newKey.length());
        key = newKey;
        expiresAtMs = newExpiryMs;
        currentType = Type.NONE;
    }

    /// Called after the last element.
    public void endValue() {
        switch (currentType) {
            case Type.HASH -> access.hashes().finishChanges(Event.RESTORE);
            case Type.LIST -> access.lists().finishChanges(Event.RESTORE);
            case Type.SET -> access.sets().finishChanges(Event.RESTORE);
            case Type.SORTED_SET -> access.sortedSets().finishChanges(Event.RESTORE);
            case Type.STREAM -> access.streams().finishChanges(Event.RESTORE);
            case Type.NONE -> {}
            default -> access.moduleValues().reportChange(key, Event.RESTORE);
        }
        if (expiresAtMs != Strings.NO_EXPIRY && currentType != Type.NONE) {
            access.keys().expireSilently(key, expiresAtMs);
        }
    }

    /// Whether this is the first element of the value.
    private boolean beginIfFirstElement(int type) {
        if (currentType == type) {
            return false;
        }
        replaceOldValue(type);
        return true;
    }

    private void replaceOldValue(int type) {
        currentType = type;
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
        if (beginIfFirstElement(Type.HASH)) {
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
        if (beginIfFirstElement(Type.SET)) {
            access.sets().openForWrite(key);
        }
        access.sets().add(member);
    }

    @Override
    public void onListElement(Slice element) {
        access.requireRoomUnderLoadLimit(element.length());
        if (beginIfFirstElement(Type.LIST)) {
            access.lists().openForWrite(key);
        }
        access.lists().push(false, element);
    }

    @Override
    public void onSortedSetMember(Slice member, double score) {
        access.requireRoomUnderLoadLimit(member.length());
        if (beginIfFirstElement(Type.SORTED_SET)) {
            access.sortedSets().openForWrite(key);
        }
        access.sortedSets().loadMember(member, score);
    }

    @Override
    public void onModuleValue(RdbModuleValue value) throws RdbException {
        access.requireRoomUnderLoadLimit(value.memoryBytes());
        var values = access.moduleValues();
        long root = value.load(values.cache());
        replaceOldValue(value.type().typeCode());
        values.createKey(key, value.type(), root);
    }

    @Override
    public void onStreamChunk(SharedNames fieldNames) {
        chunkFieldNames = fieldNames;
    }

    @Override
    public void onStreamEntry(StreamId id, IntFunction<Slice> words, int pairs) {
        // The append-only file may get the entry as one XADD, whose arguments must fit into the heap at the next start.
        if (2L * pairs + XADD_LEADING_ARGUMENTS > RespLimits.FROM_MASTER.argumentsMax()) {
            access.refuseIfApplyingMasterData();
        }
        long bytes = 0;
        for (int i = 0; i < 2 * pairs; i++) {
            bytes += words.apply(i).length();
        }
        access.requireRoomUnderLoadLimit(bytes);
        createStream();
        if (preservesStreamChunks) {
            access.streams().loadEntry(id, words, pairs, chunkFieldNames);
        } else {
            access.streams().append(id, words, 0, pairs);
        }
        chunkFieldNames = null;
    }

    private void createStream() {
        if (beginIfFirstElement(Type.STREAM)) {
            access.streams().openForWrite(key);
            access.streams().createEmptyStream();
        }
    }

    @Override
    public void onStreamMetadata(StreamId last, StreamId deleted, long added, boolean hasEntriesRead) {
        createStream(); // if the stream has no entries
        access.streams().setMetadata(last, added, deleted);
        hasEntriesReadCounter = hasEntriesRead;
    }

    @Override
    public void onProducerSettings(int seconds, int idsMax, long added, long duplicates) {
        var ids = access.streams().producerIds();
        ids.setRetention(seconds, idsMax);
        ids.setCounters(added, duplicates);
    }

    @Override
    public void onProducer(Slice name) {
        access.requireRoomUnderLoadLimit(name.length());
        access.streams().producerIds().openProducer(name);
    }

    @Override
    public void onProducerId(Slice id, StreamId entry) {
        access.requireRoomUnderLoadLimit(id.length());
        access.streams().producerIds().add(id, entry);
    }

    @Override
    public void onProducerEnd() {
        access.streams().producerIds().closeProducer();
    }

    @Override
    public void onConsumerGroup(Slice name, StreamId delivered, long read) {
        access.requireRoomUnderLoadLimit(name.length());
        var stream = access.streams();
        stream.groups()
                .create(
                        name,
                        delivered,
                        hasEntriesReadCounter ? read : stream.content().entriesAddedUpTo(delivered));
        group = stream.content().findGroup(name);
    }

    @Override
    public void onConsumer(Slice name, long seenMs, long activeMs) {
        access.requireRoomUnderLoadLimit(name.length());
        consumer = access.streams().groups().createConsumer(Objects.requireNonNull(group), name, seenMs);
        consumer.setActiveTimeMs(activeMs);
    }

    @Override
    public void onPendingEntry(StreamId id, long deliveredMs, long deliveries) {
        access.requireRoomUnderLoadLimit(0);
        access.streams()
                .groups()
                .recordDelivery(
                        Objects.requireNonNull(group),
                        Objects.requireNonNull(consumer),
                        id.ms(),
                        id.seq(),
                        deliveredMs,
                        deliveries);
    }
}
