package io.redpoll.node.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.node.store.stream.StreamContent;

/// Keeps when consumers were last active, for a stream in the format of Redis 7.0, which has no place for that.
///
/// The times are in an auxiliary field directly after the stream. Redis and Valkey skip unknown fields in a file,
/// and ignore what follows the value in a payload of RESTORE. So every server can still read the stream.
///
/// ```
/// opcode of an auxiliary field · "redpoll-active-times" · length · 8 bytes for each consumer of each group, in
/// order
/// ```
final class ActiveTimesField {
    private static final byte[] NAME = "redpoll-active-times".getBytes(US_ASCII);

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

    /// Reads the field if it comes next.
    ///
    /// @param consumerCount how many consumers the stream has in all of its groups
    static void readIfPresent(RdbReader reader, long consumerCount, RdbSink sink) throws RdbException {
        if (!trySkipName(reader)) {
            return;
        }
        if (reader.readLength() != Long.BYTES * consumerCount) {
            throw new RdbException("a stream is damaged");
        }
        for (long i = 0; i < consumerCount; i++) {
            sink.onConsumerActiveTime(reader.readLongLE());
        }
    }

    /// Skips the field if it comes next.
    static void skipIfPresent(RdbReader reader) throws RdbException {
        if (trySkipName(reader)) {
            reader.skipString();
        }
    }

    /// Skips the opcode and the name; returns false, and leaves the reader where it was, if something else comes
    /// next.
    private static boolean trySkipName(RdbReader reader) throws RdbException {
        long startPosition = reader.position();
        boolean isMatch = reader.remainingBytes() >= 2 + NAME.length
                && reader.readByte() == RdbOpcode.AUX_FIELD
                && reader.readByte() == NAME.length;
        for (int i = 0; isMatch && i < NAME.length; i++) {
            isMatch = reader.readByte() == NAME[i];
        }
        if (!isMatch) {
            reader.seek(startPosition);
        }
        return isMatch;
    }
}
