package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Splitter;
import io.grpc.Channel;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Function;

/// A node in this process with an operator's connection, for tests of the effects of directives.
final class ProbedNode implements AutoCloseable {
    final Node node;
    final RespClient client;

    /// @param directives as on the command line, separated by spaces
    ProbedNode(String directives) throws IOException {
        this(TestServers.start(words(directives)));
    }

    ProbedNode(Node node) throws IOException {
        this.node = node;
        client = connect();
    }

    static String[] words(String directives) {
        return Splitter.on(' ').omitEmptyStrings().splitToStream(directives).toArray(String[]::new);
    }

    int port() {
        return node.port();
    }

    RespClient connect() throws IOException {
        return new RespClient(node.port());
    }

    /// Runs CONFIG SET, which must succeed.
    void set(String assignments) throws IOException {
        assertEquals("+OK", ask("CONFIG SET " + assignments), assignments);
    }

    String ask(String command) throws IOException {
        return client.ask(command);
    }

    /// Sends a command on a new connection.
    String askAsNewClient(String command) {
        try (var other = connect()) {
            return other.ask(command);
        } catch (IOException refused) {
            return "(closed)";
        }
    }

    void assertReplyHas(String text, String command) throws IOException {
        var reply = ask(command);
        assertTrue(reply.contains(text), reply);
    }

    void awaitReplyHas(String text, String command) {
        Await.untilNothingMissing(Duration.ofSeconds(20), () -> {
            var reply = ask(command);
            return reply.contains(text) ? null : text + " in " + reply;
        });
    }

    /// Makes this node a replica, and waits for its link.
    void replicate(ProbedNode master) throws IOException {
        assertEquals("+OK", ask("REPLICAOF 127.0.0.1 " + master.port()));
        awaitReplyHas("master_link_status:up", "INFO replication");
    }

    /// Makes a gRPC call, as a sentinel would.
    <T> T call(Function<Channel, T> rpc) {
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", port()).build();
        try {
            return rpc.apply(channel);
        } finally {
            channel.shutdownNow();
        }
    }

    StatusReply status() {
        return call(channel -> ShardGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance()));
    }

    @Override
    public void close() throws IOException {
        client.close();
        node.close();
    }
}
