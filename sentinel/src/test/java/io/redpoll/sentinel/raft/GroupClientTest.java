package io.redpoll.sentinel.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.RaftReply;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class GroupClientTest {
    @Test
    void onlyAFewSuggestedLeadersOutsideTheGroupAreAsked() {
        Set<HostAndPort> asked = ConcurrentHashMap.newKeySet();
        var transport = new RaftTransport(
                member -> {
                    asked.add(member);
                    return new Follower(peer(member.port() + 1));
                },
                1_000);

        try (var client = new GroupClient(transport)) {
            var failure =
                    assertThrows(IOException.class, () -> client.submit(List.of(peer(1)), GroupClient.noOpEntry()));

            assertEquals(1 + GroupClient.UNKNOWN_LEADERS_MAX, asked.size());
            assertTrue(String.valueOf(failure.getMessage()).contains("unknown leaders"));
        }
    }

    @Test
    void cancellingACallCancelsItsAttempts() {
        var caller = Context.ROOT.withCancellation();
        var attemptIsCancelled = new CompletableFuture<Boolean>();
        var transport = new RaftTransport(
                member -> {
                    Context.current().addListener(_ -> attemptIsCancelled.complete(true), Runnable::run);
                    caller.close();
                    attemptIsCancelled.join();
                    return new Follower(peer(1));
                },
                1_000);

        try (var client = new GroupClient(transport)) {
            assertThrows(
                    IOException.class,
                    () -> caller.call(() -> client.submit(List.of(peer(1)), GroupClient.noOpEntry())));

            assertTrue(attemptIsCancelled.isDone());
        }
    }

    /// All have the same id, so that only their addresses differ.
    private static Peer peer(int port) {
        return new Peer(port == 1 ? "first" : "other", new HostAndPort("127.0.0.1", port));
    }

    /// Answers each request with the address of a leader.
    private static final class Follower extends Channel {
        private final RaftReply reply;

        Follower(Peer leader) {
            var self = RaftGroupMemberId.valueOf(peer(1).raftId(), RaftIds.GROUP_ID);
            var refusal = RaftClientReply.newBuilder()
                    .setClientId(ClientId.randomId())
                    .setServerId(self)
                    .setException(new NotLeaderException(self, leader.toRaftPeer(), List.of()))
                    .build();
            reply = RaftReply.newBuilder()
                    .setReply(RaftTransport.serialize(ClientProtoUtils.toRaftClientReplyProto(refusal)))
                    .build();
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                @SuppressWarnings("unchecked") // the service has only one method
                public void start(Listener<R> listener, Metadata headers) {
                    listener.onMessage((R) reply);
                    listener.onClose(Status.OK, new Metadata());
                }

                @Override
                public void request(int count) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q request) {}
            };
        }

        @Override
        public String authority() {
            return "follower";
        }
    }
}
