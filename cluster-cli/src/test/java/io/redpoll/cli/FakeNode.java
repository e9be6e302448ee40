package io.redpoll.cli;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/// A fake data node, with the parts that the tool uses. Tests change `status` and `slots`.
public final class FakeNode extends ShardGrpc.ShardImplBase implements AutoCloseable {
    final FakeResp resp;
    final Server rpc;
    public volatile StatusReply status;
    public volatile List<?> slots = List.of();
    public volatile String sentinels = "";
    public volatile Object nodesReply = "";
    /// The reply to INFO, with one field in each line.
    public volatile String info = "";

    /// Replies to INFO that are each used once, before [#info].
    final Queue<String> firstInfos = new ConcurrentLinkedQueue<>();

    /// Produces the reply to every command for which this class has no built-in reply.
    public volatile Function<List<String>, Object> onCommand =
            words -> new FakeResp.Refusal("ERR unknown command '" + words.getFirst() + "'");

    public FakeNode(char idDigit) throws IOException {
        rpc = Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
                .addService(this)
                .build()
                .start();
        resp = new FakeResp(rpc.getPort(), this::reply);
        status = StatusReply.newBuilder()
                .setNodeId(String.valueOf(idDigit).repeat(40))
                .setHost("127.0.0.1")
                .setPort(resp.port())
                .setPeerPort(resp.port())
                .setClusterEnabled(true)
                .build();
    }

    public HostAndPort address() {
        return new HostAndPort("127.0.0.1", resp.port());
    }

    public String id() {
        return status.getNodeId();
    }

    private Object reply(List<String> words) {
        if (words.getFirst().equals("INFO")) {
            return Objects.requireNonNullElse(firstInfos.poll(), info).replace("\n", "\r\n");
        }
        return switch (String.join(" ", words).toLowerCase(java.util.Locale.ROOT)) {
            case "config get cluster-sentinels" -> List.of("cluster-sentinels", sentinels);
            case "cluster nodes" -> nodesReply;
            case "cluster slots" -> slots;
            case "dbsize" -> status.getKeys();
            default -> onCommand.apply(words);
        };
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusReply> reply) {
        reply.onNext(status);
        reply.onCompleted();
    }

    @Override
    public void close() throws IOException {
        resp.close();
        rpc.shutdownNow();
    }
}
