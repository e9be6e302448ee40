package io.redpoll.sentinel.raft;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.sentinel.PeerPort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/// A member of a Raft group with its port, without the rest of a sentinel.
final class TestMember implements AutoCloseable {
    final ControlGroup group;

    /// Runs before each request of this member, with the recipient. It may delay the request, or throw.
    volatile Consumer<HostAndPort> network;

    private final PeerPort port;
    private final Map<HostAndPort, ManagedChannel> channels = new ConcurrentHashMap<>();

    TestMember(Path directory, HostAndPort self, List<HostAndPort> founders) throws IOException {
        this(directory, self, founders, _ -> {});
    }

    TestMember(Path directory, HostAndPort self, List<HostAndPort> founders, Consumer<HostAndPort> network)
            throws IOException {
        this.network = network;
        port = new PeerPort(self);
        group = new ControlGroup(
                directory.resolve("sentinel-" + self.port()).resolve("raft"),
                self,
                port.server(),
                this::channel,
                new RaftTiming(300, 600));
        group.start(founders, List.of());
    }

    Channel channel(HostAndPort other) {
        var channel = channels.computeIfAbsent(
                other,
                _ -> PeerChannels.anonymous()
                        .builderFor(other.host(), other.port())
                        .build());
        return ClientInterceptors.intercept(channel, new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                network.accept(other);
                return next.newCall(method, options);
            }
        });
    }

    @Override
    public void close() throws IOException {
        port.close();
        group.close();
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
