package io.redpoll.node.command;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.proto.resp.RespWriter;
import java.util.function.Consumer;

/// A reply of many lines whose number or length clients control. The text is collected outside the heap.
public final class TextReply {
    private TextReply() {}

    /// Replies with a verbatim string.
    ///
    /// @param content adds the text with [RespWriter#rawBytes(byte[])]
    /// @throws CommandException if the process has no room for the text
    public static void send(Call call, Consumer<RespWriter> content) {
        var text = new RespWriter(ByteBufAllocator.DEFAULT);
        text.setGrowthCheck(bytes -> call.memory().requireRoom(2 * bytes));
        try {
            content.accept(text);
            call.reply().verbatim("txt", text);
        } finally {
            text.release();
        }
    }
}
