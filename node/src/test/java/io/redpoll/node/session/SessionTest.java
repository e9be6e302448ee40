package io.redpoll.node.session;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionTest {
    private static final byte[] ELEMENT = new byte[1 << 20];

    /// For example, a client that sends MONITOR and RESET repeatedly.
    @Test
    void disconnectTaskReplacesTheEarlierOneOfItsOwner() {
        var ended = new ArrayList<String>();
        var session =
                new Session(1, new DiscardingConnection("here"), new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);
        session.addDisconnectTask("monitor", () -> ended.add("monitor"));
        session.addDisconnectTask("subscriber", () -> ended.add("subscriber"));
        session.addDisconnectTask("monitor", () -> ended.add("monitor again"));
        session.runDisconnectTasks();
        assertEquals(List.of("monitor again", "subscriber"), ended);
    }

    /// A command that changes data cannot be ended in the middle of its reply.
    @Test
    void replyAboveTheClientsLimitTakesNoMemory() {
        var reply = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        var session = limitedSession(reply);
        reply.ok();
        session.replyLimit().beginReply(false, reply.size());
        int mark = reply.size();
        for (int i = 0; i < 100; i++) {
            reply.bulk(ELEMENT);
        }
        reply.insertArrayHeader(mark + 2 * ELEMENT.length, 100);
        assertTrue(reply.capacity() <= 10 * ELEMENT.length, () -> reply.capacity() + " bytes");
        assertTrue(session.replyLimit().endReplyAndReportIfDropped(mark));
        assertTrue(session.isClosing());
        assertEquals(5, reply.size());
        reply.clear();
    }

    /// The earlier replies of a transaction can leave no room for the reply of a write. A sparse file holds them here.
    @Test
    void writeCanFinishItsReplyInAFullBuffer(@TempDir Path directory) throws IOException {
        var reply = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        var session = new Session(1, new DiscardingConnection("here"), reply, 0);
        try (var file = FileChannel.open(directory.resolve("replies"), CREATE, READ, WRITE)) {
            var replies = file.map(FileChannel.MapMode.READ_WRITE, 0, BufferTooLongException.BUFFER_BYTES_MAX);
            reply.appendAndRelease(
                    Unpooled.wrappedBuffer(replies).writerIndex(BufferTooLongException.BUFFER_BYTES_MAX - 100));
        }
        int mark = reply.size();
        session.replyLimit().beginReply(false, mark);

        reply.bulk(new byte[1000]);

        assertTrue(session.replyLimit().endReplyAndReportIfDropped(mark));
        assertTrue(session.isClosing());
        reply.clear();
    }

    private static Session limitedSession(RespWriter reply) {
        var refusing = new DiscardingConnection("here") {
            @Override
            public boolean acceptReplyOrClose(long bytes) {
                return bytes < 5L * ELEMENT.length;
            }
        };
        return new Session(1, refusing, reply, 0);
    }

    /// For example, the errors of the scripts in a transaction, or invalidations that many clients redirect here.
    @Test
    void outputBetweenCommandsIsLimited() {
        var reply = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        var session = limitedSession(reply);

        for (int i = 0; i < 100; i++) {
            session.replyLimit().beginReply(true, reply.size());
            session.replyLimit().endReplyAndReportIfDropped(reply.size());
            reply.error(ELEMENT);
        }

        assertTrue(reply.capacity() <= 10 * ELEMENT.length, () -> reply.capacity() + " bytes");
        assertTrue(session.isClosing());
        reply.clear();
    }

    @Test
    void droppedReplyTakesNoMemoryForALongString() {
        var reply = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        Session.withoutClient(Caller.REPLAY, DiscardingConnection.INSTANCE, reply)
                .replyLimit()
                .discardAllLargeReplies();

        reply.bulk(Slice.of(new byte[2 << 20]));

        assertEquals(0, reply.capacity());
    }

    @Test
    void droppedReplyReservesNoMemory() {
        var reply = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        var session = Session.withoutClient(Caller.REPLAY, DiscardingConnection.INSTANCE, reply);
        session.replyLimit().discardAllLargeReplies();

        session.replyLimit().reserve(2 << 20);

        assertEquals(0, reply.capacity());
    }
}
