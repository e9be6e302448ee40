package io.redpoll.proto.peer;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslContext;
import io.redpoll.platform.net.FileDescriptors;
import io.redpoll.platform.net.HandshakeLimit;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.JdkSslHandler;
import io.redpoll.platform.net.KeyUpdateLimit;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Creates the gRPC channels to other processes. Safe for use by any thread.
///
/// A connection goes to the port for clients: first TLS if it is configured, then AUTH, then UPGRADE, then HTTP/2.
/// [PeerErrors] explains the failures.
public final class PeerChannels {
    /// The buffers of all outgoing connections.
    private static final PeerMemory OUTGOING_MEMORY = new PeerMemory(HeapBudget.PEERS.bytesMax());

    /// gRPC keeps the requests of a call for a retry until the first reply, in objects that are far larger than they.
    private static final int RETRY_BUFFER_BYTES_MAX = 4 << 10;

    /// Linux doubles this to its usual first size, and then keeps it. Otherwise each server could make it megabytes.
    private static final int RECEIVE_BUFFER_BYTES = 64 << 10;

    private final boolean hasMemoryLimits;
    private final Supplier<PeerLogin> currentLogin;
    private final Supplier<@Nullable SslContext> tlsContext;
    private final Function<String, HostLookups> lookupsForHost;
    private final Consumer<ChannelPipeline> preTlsHandlerInstaller;

    /// Both suppliers are called for each new connection.
    ///
    /// @param tlsContext returns null if connections do not use TLS
    public PeerChannels(Supplier<PeerLogin> currentLogin, Supplier<@Nullable SslContext> tlsContext) {
        this(currentLogin, tlsContext, _ -> HostLookups.FOR_KNOWN_HOSTS, _ -> {}, true);
    }

    private PeerChannels(
            Supplier<PeerLogin> currentLogin,
            Supplier<@Nullable SslContext> tlsContext,
            Function<String, HostLookups> lookupsForHost,
            Consumer<ChannelPipeline> preTlsHandlerInstaller,
            boolean hasMemoryLimits) {
        this.hasMemoryLimits = hasMemoryLimits;
        this.currentLogin = currentLogin;
        this.tlsContext = tlsContext;
        this.lookupsForHost = lookupsForHost;
        this.preTlsHandlerInstaller = preTlsHandlerInstaller;
    }

    /// For connections without a login and without TLS.
    public static PeerChannels anonymous() {
        return new PeerChannels(() -> new PeerLogin("", "", "a password"), () -> null);
    }

    /// Channels with the same TLS settings and another login.
    public PeerChannels withLogin(PeerLogin newLogin) {
        return new PeerChannels(() -> newLogin, tlsContext, lookupsForHost, preTlsHandlerInstaller, hasMemoryLimits);
    }

    /// Channels that choose the lookups for their host each time that they resolve it. The default is for members.
    public PeerChannels withHostLookups(Function<String, HostLookups> lookupsByHost) {
        return new PeerChannels(currentLogin, tlsContext, lookupsByHost, preTlsHandlerInstaller, hasMemoryLimits);
    }

    /// Channels whose encrypted connections get a new handler before those for TLS.
    public PeerChannels withHandlerBeforeTls(Supplier<ChannelHandler> handlerFactory) {
        return new PeerChannels(
                currentLogin,
                tlsContext,
                lookupsForHost,
                pipeline -> pipeline.addLast(handlerFactory.get()),
                hasMemoryLimits);
    }

    /// Channels without memory limits, for a tool that receives the data of many nodes at once.
    public PeerChannels withoutMemoryLimits() {
        return new PeerChannels(currentLogin, tlsContext, lookupsForHost, preTlsHandlerInstaller, false);
    }

    /// The login of new connections.
    public PeerLogin login() {
        return currentLogin.get();
    }

    /// Whether new connections use TLS.
    public boolean usesTls() {
        return tlsContext.get() != null;
    }

    /// A builder for a channel to a node.
    public NettyChannelBuilder builderFor(NodeEntry node) {
        return builderFor(node.getHost(), node.getPeerPort());
    }

    /// A builder for a channel to a port for clients. The caller must not change its channel type.
    public NettyChannelBuilder builderFor(String host, int port) {
        var builder = builderForBulkTransfer(host, port);
        return hasMemoryLimits && MemoryCeiling.COUNTS_SOCKET_BUFFERS
                ? builder.withOption(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
                : builder;
    }

    /// Like [#builderFor(String, int)], for a channel that receives a master's data. The kernel may enlarge its
    /// buffer.
    public NettyChannelBuilder builderForBulkTransfer(String host, int port) {
        return newBuilder(host, port, PeerServer.UPGRADE_REQUEST);
    }

    /// One of the event loops, for a channel whose owner must know it. Its tasks must not block.
    public static EventLoop nextEventLoop() {
        return PeerLoops.SHARED.next();
    }

    /// Like [#builderForBulkTransfer], for a channel that carries only the replication stream.
    public NettyChannelBuilder builderForReplication(String host, int port) {
        return newBuilder(host, port, PeerServer.REPLICATION_UPGRADE_REQUEST);
    }

    private NettyChannelBuilder newBuilder(String host, int port, String upgradeRequest) {
        var builder = HostResolver.newChannelBuilder(host, port, lookupsForHost); // TLS begins before gRPC does
        if (hasMemoryLimits) {
            builder.intercept(new BoundedReplies(), new BoundedRequests())
                    .perRpcBufferLimit(RETRY_BUFFER_BYTES_MAX)
                    .decompressorRegistry(DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false));
        }
        return builder.eventLoopGroup(PeerLoops.SHARED)
                .channelFactory(() -> newSocket(host, upgradeRequest))
                .intercept(new LoginAdvice());
    }

    private Channel newSocket(String host, String upgradeRequest) {
        var socket = FileDescriptors.newOutgoingSocket();
        var sslContext = tlsContext.get();
        if (sslContext != null) {
            preTlsHandlerInstaller.accept(socket.pipeline());
            socket.pipeline()
                    .addLast(
                            new KeyUpdateLimit(),
                            HandshakeLimit.forOutgoingConnection(),
                            new JdkSslHandler(
                                    sslContext.newEngine(socket.alloc(), host, JdkSslHandler.NO_RESUMPTION_PORT)));
        }
        socket.pipeline().addLast(new UpgradeHandshake(currentLogin, upgradeRequest, sslContext != null));
        if (hasMemoryLimits) {
            socket.pipeline()
                    .addLast(new FramesAfterUpgrade(upgradeRequest.equals(PeerServer.REPLICATION_UPGRADE_REQUEST)));
        }
        socket.pipeline().addLast(new ResponsesAfterUpgrade());
        return socket;
    }

    /// gRPC adds its handler when it learns that the connection is active.
    private static final class ResponsesAfterUpgrade extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.fireChannelActive();
            ResponseCheck.install(context);
        }
    }

    /// Begins to charge the buffers of a connection when it has switched to HTTP/2.
    private static final class FramesAfterUpgrade extends ChannelInboundHandlerAdapter {
        /// A replica must get the last writes of a master that has crashed, so its frames never wait for tasks.
        private final boolean isReplication;

        FramesAfterUpgrade(boolean isReplication) {
            this.isReplication = isReplication;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            var usage = OUTGOING_MEMORY.registerConnection(true, context::close);
            context.channel().closeFuture().addListener(closed -> usage.close());
            context.pipeline()
                    .addAfter(context.name(), null, InboundFrames.forOutgoingConnection(usage, !isReplication));
            context.fireChannelActive();
            var grpcHandler = context.pipeline().get(Http2ConnectionHandler.class);
            if (grpcHandler != null) { // otherwise the connection is closed
                ClosedStreams.install(grpcHandler.connection(), usage);
            }
        }
    }

    /// Adds the name of the directive to a refusal, because only the caller knows where its login comes from.
    private final class LoginAdvice implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, io.grpc.Channel next) {
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    super.start(withLoginAdvice(listener), headers);
                }
            };
        }

        private <R> ClientCall.Listener<R> withLoginAdvice(ClientCall.Listener<R> listener) {
            return new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                    boolean isDenied = status.getCode() == Status.Code.PERMISSION_DENIED;
                    super.onClose(
                            isDenied
                                    ? status.withDescription(
                                            Objects.requireNonNullElse(status.getDescription(), "denied") + ". "
                                                    + login().adviceForFailedLogin())
                                    : status,
                            trailers);
                }
            };
        }
    }
}
