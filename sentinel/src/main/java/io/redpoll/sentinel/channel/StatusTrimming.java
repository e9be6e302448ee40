package io.redpoll.sentinel.channel;

import com.google.protobuf.Message;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.state.StateLimits;

/// Limits the heap of a node's status. A sentinel keeps one for each node, and any server may pose as a node.
final class StatusTrimming {
    /// More than the status of a healthy node takes.
    private static final int UNTRIMMED_BYTES_MAX = 4 << 10;

    private StatusTrimming() {}

    /// Cuts the texts of a large reply, and drops its unknown fields and what a probe never asks for.
    static StatusReply trimIfOversized(StatusReply reply) {
        return ParsedSize.of(reply) <= UNTRIMMED_BYTES_MAX
                ? reply
                : (StatusReply) trimmedFields(
                        reply.toBuilder().clearMap().clearRefusedReplicas().build());
    }

    private static Message trimmedFields(Message message) {
        var trimmedBuilder = message.newBuilderForType();
        message.getAllFields().forEach((field, value) -> trimmedBuilder.setField(field, trimmedValue(value)));
        return trimmedBuilder.build();
    }

    private static Object trimmedValue(Object value) {
        return switch (value) {
            case String text -> text.substring(0, Math.min(text.length(), StateLimits.TEXT_LENGTH_MAX));
            case Message nestedMessage -> trimmedFields(nestedMessage);
            default -> value;
        };
    }
}
