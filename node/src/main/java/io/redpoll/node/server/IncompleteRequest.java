package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.redpoll.proto.bytes.GrowingBuffers;

/// The buffer of a request that arrives in several reads.
final class IncompleteRequest {
    private IncompleteRequest() {}

    /// Adds bytes that were received.
    ///
    /// @param received the new bytes; this method releases them
    /// @return the buffer to use from now on
    static ByteBuf append(ByteBuf buffer, ByteBuf received) {
        var grown = GrowingBuffers.makeRoom(buffer, received.readableBytes());
        grown.writeBytes(received);
        received.release();
        return grown;
    }
}
