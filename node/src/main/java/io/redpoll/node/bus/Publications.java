package io.redpoll.node.bus;

import com.google.protobuf.UnsafeByteOperations;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.rpc.Publication;

/// Creates the messages in which cluster nodes forward published pub/sub messages to each other.
public final class Publications {
    /// The most bytes that may wait for one node. Further messages are dropped.
    public static final int QUEUED_BYTES_PER_RECEIVER_MAX = 8 << 20;

    private Publications() {}

    /// Copies the channel and the message.
    public static Publication copyOf(Slice channel, Slice message, boolean isSharded) {
        return wrap(channel.toBytes(), message.toBytes(Channels.MESSAGE_BYTES_MAX), isSharded);
    }

    /// The arrays must not change afterwards.
    static Publication wrap(byte[] channel, byte[] message, boolean isSharded) {
        return Publication.newBuilder()
                .setChannel(UnsafeByteOperations.unsafeWrap(channel))
                .setPayload(UnsafeByteOperations.unsafeWrap(message))
                .setSharded(isSharded)
                .build();
    }
}
