package io.redpoll.node.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.node.store.stream.StreamContent;

/// Keeps when consumers were last active, for a stream in the format of Redis 7.0, which has no place for that.
///
/// The times are in an auxiliary field directly after the stream. Redis and Valkey skip unknown fields in a file,
/// and ignore what follows the value in a payload of RESTORE. So every server can still read the stream.
/// [RdbStreamReader] reads the field.
///
/// ```
/// opcode of an auxiliary field · "redpoll-active-times" · length · 8 bytes for each consumer of each group, in
/// order
/// ```
final class ActiveTimesField {
    static final byte[] NAME = "redpoll-active-times".getBytes(US_ASCII);

    private ActiveTimesField() {}

    /// Writes the field, unless each consumer was active when it was last seen, which a reader assumes without it.
    static void writeIfNeeded(StreamContent stream, RdbWriter writer) {
        long consumerCount = 0;
        boolean isNeeded = false;
        for (int i = 0; i < stream.groupCount(); i++) {
            var group = stream.group(i);
            consumerCount += group.consumerCount();
            for (int c = 0; c < group.consumerCount() && !isNeeded; c++) {
                var consumer = group.consumer(c);
                isNeeded = consumer.activeTimeMs() != consumer.seenTimeMs();
            }
        }
        if (!isNeeded) {
            return;
        }
        writer.writeByte(RdbOpcode.AUX_FIELD);
        writer.writePlainString(NAME);
        writer.writeLength(Long.BYTES * consumerCount);
        for (int i = 0; i < stream.groupCount(); i++) {
            var group = stream.group(i);
            for (int c = 0; c < group.consumerCount(); c++) {
                writer.writeLittleEndian(group.consumer(c).activeTimeMs(), Long.BYTES);
            }
        }
    }
}
