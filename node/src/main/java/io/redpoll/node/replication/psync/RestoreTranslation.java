package io.redpoll.node.replication.psync;

import io.redpoll.node.rdb.Crc64;
import io.redpoll.node.rdb.RdbException;
import io.redpoll.node.rdb.RdbFile;
import io.redpoll.node.rdb.RdbModuleValue;
import io.redpoll.node.rdb.RdbReader;
import io.redpoll.node.rdb.RdbSink;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Set;
import java.util.function.IntFunction;

/// Writes RESTORE and FUNCTION RESTORE for replicas that would refuse the payload, which may be from any server.
record RestoreTranslation(CommandOutput out, ReplicaVersion version, TranslationLog log) {
    private static final short OLDEST_VERSION = (short) ReplicaVersion.REDIS_6_2.payloadVersionMax;
    private static final Slice OLDEST_VERSION_BYTES = Slice.of(new byte[] {(byte) OLDEST_VERSION, 0});
    private static final int MODULE_TYPE = 7;

    /// The RDB types after Redis 6.2, without arrays.
    private static final Set<Integer> REBUILDABLE_TYPES = Set.of(16, 17, 18, 19, 20, 21, 22, 24, 25, 26, 27);

    /// `RESTORE key time payload [option …]`, in which the time is absolute.
    void restore(JournalledCommand command) {
        var payload = command.at(3);
        int type = payload.at(0) & 0xff;
        if (type > version.payloadTypeMax && REBUILDABLE_TYPES.contains(type)) {
            rebuild(command.at(1), payload, command.at(2).toLong());
            return;
        }
        if (type > version.payloadTypeMax || type == MODULE_TYPE) {
            log.warn("RESTORE of an array or a Bloom filter", "skips the command, and its data differs");
        }
        copyWithAcceptedFooter(command, 3);
    }

    /// Copies a command, and gives its payload the oldest version if needed. Only Redpoll accepts a checksum of 0.
    void copyWithAcceptedFooter(JournalledCommand command, int payloadIndex) {
        var payload = command.at(payloadIndex);
        var body = bodyOf(payload);
        long footerAddress = body.address() + body.length();
        if ((Memory.getShort(footerAddress) & 0xffff) <= version.payloadVersionMax
                && Memory.getLong(footerAddress + Short.BYTES) != 0) {
            out.copy(command);
            return;
        }
        long checksum = Crc64.update(0, body.address(), body.length());
        var footer = ByteBuffer.allocate(RdbFile.DUMP_FOOTER_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putShort(OLDEST_VERSION)
                .putLong(Crc64.update(checksum, OLDEST_VERSION_BYTES.address(), Short.BYTES));
        out.beginWords(command.count())
                .words(command, 0, payloadIndex)
                .wordWithSuffix(body, footer.array())
                .words(command, payloadIndex + 1, command.count());
    }

    private static Slice bodyOf(Slice payload) {
        return new Slice().point(payload.address(), payload.length() - RdbFile.DUMP_FOOTER_BYTES);
    }

    private void rebuild(Slice key, Slice payload, long expiresAtMs) {
        out.begin("DEL", 1).word(key);
        var body = bodyOf(payload);
        try (var reader = new RdbReader(body.address(), body.length())) {
            reader.readValue(new ElementWriter(key));
        } catch (RdbException e) {
            throw new IllegalStateException("a payload in the journal cannot be read", e);
        }
        if (expiresAtMs != 0) {
            out.begin("PEXPIREAT", 2).word(key).word(expiresAtMs);
        }
    }

    /// Writes a command for each element of a value.
    private final class ElementWriter implements RdbSink {
        private final Slice key;
        private boolean hasStreamEntries;
        private byte[] groupName = {};
        private byte[] consumerName = {};

        ElementWriter(Slice key) {
            this.key = key;
        }

        @Override
        public void onSetMember(Slice member) {
            out.begin("SADD", 2).word(key).word(member);
        }

        @Override
        public void onHashField(Slice field, Slice value, long expiresAtMs) {
            out.begin("HSET", 3).word(key).word(field).word(value);
            if (expiresAtMs != Strings.NO_EXPIRY) {
                new HashTranslation(out, version, log).expireField(key, field, expiresAtMs);
            }
        }

        @Override
        public void onStreamEntry(StreamId id, IntFunction<Slice> fieldsAndValues, int fieldCount) {
            hasStreamEntries = true;
            out.begin("XADD", 2 + 2 * fieldCount).word(key).word(id.toString());
            for (int i = 0; i < 2 * fieldCount; i++) {
                out.word(fieldsAndValues.apply(i));
            }
        }

        @Override
        public void onStreamMetadata(
                StreamId lastId, StreamId maxDeletedId, long entriesAdded, boolean hasEntriesRead) {
            log.warn(
                    "RESTORE of a stream in a newer format",
                    "lacks the ids of its producers, and its pending entries that were deleted");
            if (!hasStreamEntries) { // creates an empty stream
                out.begin("XADD", 6)
                        .word(key)
                        .word("MAXLEN")
                        .word(0)
                        .word("0-1")
                        .word("x")
                        .word("y");
            }
            out.begin("XSETID", hasCounters() ? 6 : 2).word(key).word(lastId.toString());
            if (hasCounters()) {
                out.word("ENTRIESADDED").word(entriesAdded).word("MAXDELETEDID").word(maxDeletedId.toString());
            }
        }

        @Override
        public void onConsumerGroup(Slice name, StreamId lastDeliveredId, long entriesRead) {
            groupName = name.toBytes();
            out.begin("XGROUP", hasCounters() ? 6 : 4)
                    .word("CREATE")
                    .word(key)
                    .word(name)
                    .word(lastDeliveredId.toString());
            if (hasCounters()) {
                out.word("ENTRIESREAD").word(entriesRead);
            }
        }

        private boolean hasCounters() {
            return !version.isBefore(ReplicaVersion.REDIS_7_0);
        }

        @Override
        public void onConsumer(Slice name, long seenAtMs, long activeAtMs) {
            consumerName = name.toBytes();
            out.begin("XGROUP", 4)
                    .word("CREATECONSUMER")
                    .word(key)
                    .word(groupName)
                    .word(name);
        }

        @Override
        public void onPendingEntry(StreamId id, long deliveredAtMs, long deliveryCount) {
            out.begin("XCLAIM", 11)
                    .word(key)
                    .word(groupName)
                    .word(consumerName)
                    .word(0)
                    .word(id.toString());
            out.word("TIME")
                    .word(deliveredAtMs)
                    .word("RETRYCOUNT")
                    .word(deliveryCount)
                    .word("FORCE")
                    .word("JUSTID");
        }

        @Override
        public void onReleasedEntry(StreamId id, long deliveryCount) {
            out.beginFallback(Fallback.XNACK, key, "XNACK", 10)
                    .word("XNACK")
                    .word(key)
                    .word(groupName)
                    .word("FAIL");
            out.word("IDS")
                    .word(1)
                    .word(id.toString())
                    .word("RETRYCOUNT")
                    .word(deliveryCount)
                    .word("FORCE");
        }

        @Override
        public void onString(Slice value) {
            throw notRebuildable();
        }

        @Override
        public void onListElement(Slice element) {
            out.begin("RPUSH", 2).word(key).word(element);
        }

        @Override
        public void onSortedSetMember(Slice member, double score) {
            out.begin("ZADD", 3).word(key).word(Double.toString(score)).word(member);
        }

        @Override
        public void onModuleValue(RdbModuleValue value) {
            throw notRebuildable();
        }

        private static IllegalStateException notRebuildable() {
            return new IllegalStateException("the payload is not a collection");
        }
    }
}
