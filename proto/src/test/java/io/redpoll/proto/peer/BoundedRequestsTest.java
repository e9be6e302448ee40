package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.proto.rpc.ChangeUsers;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.Proposal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BoundedRequestsTest {
    private static final int MEBIBYTE = 1 << 20;

    @Test
    void largeRequestsThatAServerDoesNotReadAreLimited() throws IOException {
        try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var channel = PeerChannels.anonymous()
                    .builderFor("127.0.0.1", silent.getLocalPort())
                    .directExecutor()
                    .build();
            try {
                var unread = ControlGrpc.newFutureStub(channel).propose(proposal(BoundedRequests.IN_FLIGHT_BYTES_MAX));

                assertEquals(Status.Code.RESOURCE_EXHAUSTED, failure(channel, MEBIBYTE));
                assertEquals(Status.Code.DEADLINE_EXCEEDED, failure(channel, 0));

                unread.cancel(true);
                assertEquals(Status.Code.DEADLINE_EXCEEDED, failure(channel, MEBIBYTE));
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static Status.Code failure(Channel channel, long bytes) {
        var request = proposal(bytes);
        var stub = ControlGrpc.newBlockingStub(channel).withDeadlineAfter(100, TimeUnit.MILLISECONDS);
        return assertThrows(StatusRuntimeException.class, () -> stub.propose(request))
                .getStatus()
                .getCode();
    }

    private static Proposal proposal(long bytes) {
        var users = Collections.nCopies((int) (bytes / MEBIBYTE), "x".repeat(MEBIBYTE));
        return Proposal.newBuilder()
                .setUsers(ChangeUsers.newBuilder().addAllUsers(users))
                .build();
    }
}
