package io.redpoll.cli.importing;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import java.io.IOException;
import java.util.function.LongSupplier;

/// Sends the commands that a [SourceLink] receives to the target, in the same order. Used by one thread.
final class CommandReplay implements AutoCloseable {
    /// How many bytes of commands are sent before the source gets an acknowledgement.
    private static final int BATCH_BYTES = 1 << 20;

    /// A command that is longer than this ends the import.
    private static final int COMMAND_BYTES_MAX = Slice.VALUE_BYTES_MAX + BATCH_BYTES;

    private static final long READ_TIMEOUT_MS = 100;

    private final SourceLink link;
    private final CommandSender sender;
    private final RespReader reader = new RespReader(RespLimits.INTERNAL);
    private final Requests requests = new Requests();
    private final ByteBuf buffer = UnpooledByteBufAllocator.DEFAULT.directBuffer(BATCH_BYTES);
    private long consumedBytes;
    private volatile long appliedOffset;

    CommandReplay(SourceLink link, CommandSender sender) {
        this.link = link;
        this.sender = sender;
        this.appliedOffset = link.snapshotOffset();
    }

    /// The offset up to which the target has run the commands. For any thread.
    long appliedOffset() {
        return appliedOffset;
    }

    /// Runs commands until an offset is reached.
    ///
    /// @param endOffset supplies that offset and is polled periodically; `Long.MAX_VALUE` while the offset is
    ///     unknown
    /// @throws OperatorException if the link ends before that, or sends anything other than commands
    void replayUntil(LongSupplier endOffset) {
        while (appliedOffset < endOffset.getAsLong()) {
            if (fillBuffer() == 0) {
                link.requireStillReceiving();
                continue;
            }
            long first = buffer.memoryAddress() + buffer.readerIndex();
            long last = buffer.memoryAddress() + buffer.writerIndex();
            requests.clear();
            long next = reader.read(first, last, requests, Integer.MAX_VALUE);
            for (int i = 0; i < requests.count(); i++) {
                sender.send(requests, i);
            }
            if (reader.protocolError() != null) {
                throw new OperatorException(
                        link.master().displayText() + " sent data that is not a command: " + reader.protocolError());
            }
            buffer.skipBytes((int) (next - first));
            consumedBytes += next - first;
            sender.awaitReplies();
            appliedOffset = link.snapshotOffset() + consumedBytes;
            link.setAppliedOffset(appliedOffset);
            if (sender.consumeAckRequest()) {
                link.acknowledgeNow();
            }
        }
    }

    private int fillBuffer() {
        buffer.discardReadBytes();
        if (buffer.readableBytes() > COMMAND_BYTES_MAX) {
            throw new OperatorException(link.master().displayText() + " sent a command of more than 1 GB");
        }
        buffer.ensureWritable(BATCH_BYTES);
        try {
            int read = link.commandSpool().read(buffer.nioBuffer(buffer.writerIndex(), BATCH_BYTES), READ_TIMEOUT_MS);
            buffer.writerIndex(buffer.writerIndex() + read);
            return read;
        } catch (IOException e) {
            throw new OperatorException("cannot read the commands that were received: " + e.getMessage());
        }
    }

    @Override
    public void close() {
        buffer.release();
    }
}
