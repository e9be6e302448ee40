package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.security.NoSuchAlgorithmException;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class JdkSslHandlerTest {
    private static final int READ_BYTES = 64 << 10;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
    private final EmbeddedChannel channel = new EmbeddedChannel();

    JdkSslHandlerTest() throws NoSuchAlgorithmException {
        var engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(false);
        channel.config().setAllocator(allocator);
        channel.pipeline().addLast(new JdkSslHandler(engine));
    }

    @AfterEach
    void close() {
        channel.unsafe().close(channel.voidPromise());
    }

    private ByteBuf startOfRecord(int declaredBytes, int bytes) {
        return allocator
                .heapBuffer(READ_BYTES)
                .writeByte(22)
                .writeShort(0x0303)
                .writeShort(declaredBytes)
                .writeZero(bytes);
    }

    @Test
    void incompleteRecordIsKeptInABufferOfItsSize() {
        channel.pipeline().fireChannelRead(startOfRecord(16_000, 995));

        assertTrue(channel.isOpen());
        assertEquals(1000, allocator.metric().usedHeapMemory());
    }

    @Test
    void overlongRecordClosesTheConnection() {
        channel.pipeline().fireChannelRead(startOfRecord(65_000, 20_000));

        assertFalse(channel.isOpen());
    }

    @Test
    void closeDoesNotWaitForAPeerThatDoesNotRead() {
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {}
        });

        channel.pipeline().close();

        assertFalse(channel.isOpen());
    }
}
