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

    private final SourceLink sourceLink;
    private final CommandSender sender;
    private final RespReader reader = new RespReader(RespLimits.INTERNAL);
    private final Requests requests = new Requests();
    private final ByteBuf commandBuffer = UnpooledByteBufAllocator.DEFAULT.directBuffer(BATCH_BYTES);
    private long consumedBytes;
    private volatile long appliedOffset;

    CommandReplay(SourceLink sourceLink, CommandSender sender) {
        this.sourceLink = sourceLink;
        this.sender = sender;
        this.appliedOffset = sourceLink.snapshotOffset();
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
                sourceLink.requireStillReceiving();
                continue;
            }
            long startAddress = commandBuffer.memoryAddress() + commandBuffer.readerIndex();
            long endAddress = commandBuffer.memoryAddress() + commandBuffer.writerIndex();
            requests.clear();
            long unparsedAddress = reader.read(startAddress, endAddress, requests, Integer.MAX_VALUE);
            for (int i = 0; i < requests.count(); i++) {
                sender.send(requests, i);
            }
            if (reader.protocolError() != null) {
                throw new OperatorException(sourceLink.masterAddress().displayText()
                        + " sent data that is not a command: " + reader.protocolError());
            }
            commandBuffer.skipBytes((int) (unparsedAddress - startAddress));
            consumedBytes += unparsedAddress - startAddress;
            sender.awaitReplies();
            appliedOffset = sourceLink.snapshotOffset() + consumedBytes;
            sourceLink.setAppliedOffset(appliedOffset);
            if (sender.consumeAckRequest()) {
                sourceLink.acknowledgeNow();
            }
        }
    }

    private int fillBuffer() {
        commandBuffer.discardReadBytes();
        if (commandBuffer.readableBytes() > COMMAND_BYTES_MAX) {
            throw new OperatorException(sourceLink.masterAddress().displayText() + " sent a command of more than 1 GB");
        }
        commandBuffer.ensureWritable(BATCH_BYTES);
        try {
            int bytesRead = sourceLink
                    .commandSpool()
                    .read(commandBuffer.nioBuffer(commandBuffer.writerIndex(), BATCH_BYTES), READ_TIMEOUT_MS);
            commandBuffer.writerIndex(commandBuffer.writerIndex() + bytesRead);
            return bytesRead;
        } catch (IOException e) {
            throw new OperatorException("cannot read the commands that were received: " + e.getMessage());
        }
    }

    @Override
    public void close() {
        commandBuffer.release();
    }
}
