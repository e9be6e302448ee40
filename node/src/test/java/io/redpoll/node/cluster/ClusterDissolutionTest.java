package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.FakePeer;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.DissolveReply;
import io.redpoll.proto.rpc.DissolveRequest;
import io.redpoll.proto.rpc.JoiningGrpc;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

class ClusterDissolutionTest {
    @Test
    void failedDissolutionLeaksNoCallsToNodesThatAnswered() throws IOException {
        int port = Ports.take(2);
        var map = ClusterMap.newBuilder();
        map.addNodesBuilder().setId("answering").setHost("127.0.0.1").setPeerPort(port);
        map.addNodesBuilder().setId("down").setHost("127.0.0.1").setPeerPort(port + 1);
        try (var _ = new FakePeer(port, new AcceptingNode())) {
            var peers = failToDissolve(map.build());

            Await.until("no call refers to its channel", () -> {
                System.gc();
                return peers.refersTo(null);
            });
        }
    }

    private static WeakReference<PeerChannels> failToDissolve(ClusterMap map) {
        var peers = PeerChannels.anonymous();
        assertThrows(StatusException.class, () -> ClusterDissolution.dissolve(map, peers));
        return new WeakReference<>(peers);
    }

    private static final class AcceptingNode extends JoiningGrpc.JoiningImplBase {
        @Override
        public StreamObserver<DissolveRequest> dissolve(StreamObserver<DissolveReply> replies) {
            return new StreamObserver<>() {
                @Override
                public void onNext(DissolveRequest request) {
                    replies.onNext(DissolveReply.getDefaultInstance());
                }

                @Override
                public void onError(Throwable cancelled) {}

                @Override
                public void onCompleted() {}
            };
        }
    }
}
