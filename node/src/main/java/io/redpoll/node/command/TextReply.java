package io.redpoll.node.command;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.proto.resp.RespWriter;
import java.util.function.Consumer;

/// A reply of many lines whose number or length clients control. The text is collected outside the heap.
public final class TextReply {
    private TextReply() {}

    /// Replies with a verbatim string.
    ///
    /// @param writeContent adds the text with [RespWriter#rawBytes(byte[])]
    /// @throws CommandException if the process has no room for the text
    public static void send(Call call, Consumer<RespWriter> writeContent) {
        var textBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
        textBuffer.setGrowthCheck(bytes -> call.memory().requireOffHeapRoom(2 * bytes));
        try {
            writeContent.accept(textBuffer);
            call.reply().verbatim("txt", textBuffer);
        } finally {
            textBuffer.release();
        }
    }
}
