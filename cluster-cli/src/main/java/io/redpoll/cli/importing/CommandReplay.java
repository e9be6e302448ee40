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
    private static final int PART_BYTES = 1 << 20;

    /// A command that is longer than this ends the import.
    private static final int COMMAND_BYTES_MAX = Slice.VALUE_BYTES_MAX + PART_BYTES;

    private static final long IDLE_MS = 100;

    private final SourceLink link;
    private final CommandSender sender;
    private final RespReader reader = new RespReader(RespLimits.INTERNAL);
    private final Requests requests = new Requests();
    private final ByteBuf buffer = UnpooledByteBufAllocator.DEFAULT.directBuffer(PART_BYTES);
    private long consumed;
    private volatile long applied;

    CommandReplay(SourceLink link, CommandSender sender) {
        this.link = link;
        this.sender = sender;
        this.applied = link.begin();
    }

    /// The offset up to which the target has run the commands. For any thread.
    long applied() {
        return applied;
    }

    /// Runs commands until an offset is reached.
    ///
    /// @param end supplies that offset and is polled periodically; `Long.MAX_VALUE` while the offset is unknown
    /// @throws OperatorException if the link ends before that, or sends anything other than commands
    void run(LongSupplier end) {
        while (applied < end.getAsLong()) {
            if (read() == 0) {
                link.requireAlive();
                continue;
            }
            long first = buffer.memoryAddress() + buffer.readerIndex();
            long last = buffer.memoryAddress() + buffer.writerIndex();
            requests.clear();
            long next = reader.read(first, last, requests, Integer.MAX_VALUE);
            for (int i = 0; i < requests.count(); i++) {
                sender.send(requests, i);
            }
            if (reader.error() != null) {
                throw new OperatorException(
                        link.master().displayText() + " sent data that is not a command: " + reader.error());
            }
            buffer.skipBytes((int) (next - first));
            consumed += next - first;
            sender.flush();
            applied = link.begin() + consumed;
            link.applied(applied);
            if (sender.takeAcknowledgementWanted()) {
                link.acknowledgeNow();
            }
        }
    }

    private int read() {
        buffer.discardReadBytes();
        if (buffer.readableBytes() > COMMAND_BYTES_MAX) {
            throw new OperatorException(link.master().displayText() + " sent a command of more than 1 GB");
        }
        buffer.ensureWritable(PART_BYTES);
        try {
            int read = link.commands().read(buffer.nioBuffer(buffer.writerIndex(), PART_BYTES), IDLE_MS);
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
