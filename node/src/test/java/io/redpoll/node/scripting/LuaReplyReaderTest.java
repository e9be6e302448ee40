package io.redpoll.node.scripting;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.lua.LuaRun;
import io.redpoll.proto.resp.RespWriter;
import org.junit.jupiter.api.Test;

class LuaReplyReaderTest {
    @Test
    void readerStopsAtTheEndOfTheReply() {
        var reply = new RespWriter(ByteBufAllocator.DEFAULT);
        reply.array(1);
        int size = reply.size();
        reply.integer(1);
        reply.truncate(size);

        assertThrows(IllegalStateException.class, () -> new LuaReplyReader().read(LuaRun.unlimitedForSetup(), reply));
        reply.release();
    }
}
