package io.redpoll.proto.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.DecompressorRegistry;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.redpoll.platform.net.RefusalLog;
import io.redpoll.platform.process.HeapBudget;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The gRPC server of a process. It has no socket: clients that have logged in hand their connections over with the
/// command UPGRADE. Each call is checked against the user's [rights][Right]. Safe for use by any thread.
///
/// gRPC starts with the first connection, so a node without peers never loads it.
public final class PeerServer implements AutoCloseable {
    /// The request that switches a connection to HTTP/2.
    public static final String UPGRADE_REQUEST = "*1\r\n$7\r\nUPGRADE\r\n";

    /// The same request from a replica, for the connection on which it gets the journal.
    public static final String REPLICATION_UPGRADE_REQUEST = "*2\r\n$7\r\nUPGRADE\r\n$11\r\nREPLICATION\r\n";

    /// The most connections of users that may not replicate, fail over or control. [PeerMemory] limits the others.
    private static final int UNTRUSTED_CONNECTIONS_MAX = 64;

    static final int CALLS_PER_CONNECTION_MAX = 128;

    /// The limit for the other users. Each call can make the server hold a copy of the cluster map.
    private static final int UNTRUSTED_CONCURRENT_CALLS_MAX = 8;

    private static final int HEADER_BYTES_MAX = 2 << 10;

    /// The unsent replies of a frequent call from which it is not ready, unless its service sets another limit. They
    /// are small, so gRPC's default would allow hundreds.
    private static final int UNSENT_REPLY_BYTES_MAX = 2 << 10;

    /// These are the frequent calls, and they never block. So they run on the event loop that reads them.
    private static final Set<String> NON_BLOCKING_METHODS = Set.of(
            "redpoll.shard.Replication/Stream",
            "redpoll.shard.Replication/Standby",
            "redpoll.shard.Shard/Watch",
            "redpoll.sentinel.Peers/Opinions");

    /// gRPC logs a stack trace for each broken or malformed connection, with which any client could fill the log. Kept
    /// in a field, because a logger without references loses its level.
    private static final Logger TRANSPORT_LOG = Logger.getLogger("io.grpc.netty");

    static {
        TRANSPORT_LOG.setLevel(Level.SEVERE);
    }

    private record Endpoints(
            @Nullable SocketAddress remote, @Nullable SocketAddress local) {}

    /// Created at the start: if that failed later for lack of file descriptors, the JVM would never try again.
    private final PeerLoops eventLoops = PeerLoops.SHARED;

    private final int messageBytesMax;
    private final PeerMemory peerMemory;
    private final List<PeerServices> offeredServices = new CopyOnWriteArrayList<>();
    private final Map<Endpoints, PeerConnection> connections = new ConcurrentHashMap<>();
    private final AtomicInteger trustedConnectionCount = new AtomicInteger();
    private final AtomicInteger untrustedConnectionCount = new AtomicInteger();
    private final RefusalLog refusalLog = new RefusalLog();
    private final SocketlessListener listener = new SocketlessListener();

    @GuardedBy("this")
    private @Nullable Server grpcServer;

    @GuardedBy("this")
    private boolean isClosed;

    private volatile boolean isServing;

    /// @param messageBytesMax the size limit for a message from a peer
    public PeerServer(int messageBytesMax) {
        this(messageBytesMax, new PeerMemory(HeapBudget.PEERS.bytesMax()));
    }

    PeerServer(int messageBytesMax, PeerMemory peerMemory) {
        this.messageBytesMax = messageBytesMax;
        this.peerMemory = peerMemory;
    }

    /// Begins to offer services. A call of a method that is not offered fails with `UNAVAILABLE`.
    public PeerServices offerServices(BindableService... services) {
        var offered = new PeerServices(List.of(services), this::withdrawServices);
        offeredServices.addFirst(offered);
        return offered;
    }

    private void withdrawServices(PeerServices services) {
        if (offeredServices.remove(services)) {
            for (var connection : connections.values()) {
                connection.closeIfAnyCallMatches(method -> {
                    var methodDefinition = services.findMethod(method.getFullMethodName());
                    return methodDefinition != null
                            && methodDefinition.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY;
                });
            }
        }
    }

    /// Whether the limit for connections allows another one of this user. Trusted users reach theirs only if
    /// they connect faster than displaced connections are closed.
    public boolean isBelowConnectionLimitFor(PeerUser user) {
        return isTrusted(user)
                ? trustedConnectionCount.get() < peerMemory.bytesMax() / PeerMemory.HEAP_BYTES_PER_CONNECTION
                : untrustedConnectionCount.get() < UNTRUSTED_CONNECTIONS_MAX;
    }

    private static boolean isTrusted(PeerUser user) {
        return user.hasRight(Right.REPLICATION) || user.hasRight(Right.FAILOVER) || user.hasRight(Right.CONTROL);
    }

    /// Takes over a TCP connection, and replies to its UPGRADE. Called on the channel's event loop; does not block.
    ///
    /// @param channel a channel without a handler for RESP, and with the handler for TLS if it is encrypted
    /// @param keepsEventLoop whether it stays on its event loop, instead of moving to one that runs no commands
    public void acceptUpgradedConnection(Channel channel, PeerUser user, boolean keepsEventLoop) {
        if (!isBelowConnectionLimitFor(user)) { // others were faster while this peer read its earlier replies
            channel.close();
            return;
        }
        var endpoints = new Endpoints(channel.remoteAddress(), channel.localAddress());
        var connection = new PeerConnection(channel, user, isTrusted(user), peerMemory, refusalLog);
        var connectionCount = connection.isTrusted() ? trustedConnectionCount : untrustedConnectionCount;
        connectionCount.incrementAndGet();
        connections.put(endpoints, connection);
        channel.closeFuture().addListener(closed -> {
            connections.remove(endpoints, connection);
            connectionCount.decrementAndGet();
        });
        connection.memoryUsage().chargeAndEvictIfFull(PeerMemory.HEAP_BYTES_PER_CONNECTION, 0);
        if (!channel.isOpen()) {
            return;
        }
        if (keepsEventLoop) {
            serveWithoutBlocking(channel);
            return;
        }
        EventLoop loop = eventLoops.next();
        channel.deregister()
                .addListener(left -> loop.register(channel).addListener(moved -> serveWithoutBlocking(channel)));
    }

    /// Only the start of the server needs a thread. One that waits for a carrier keeps even a closed connection.
    private void serveWithoutBlocking(Channel channel) {
        if (isServing) {
            listener.accept(channel);
        } else {
            Thread.startVirtualThread(() -> startIfNeededAndServe(channel));
        }
    }

    private synchronized void startIfNeededAndServe(Channel channel) {
        if (isClosed || !channel.isActive()) {
            channel.close();
            return;
        }
        if (grpcServer == null) {
            grpcServer = startGrpcServer();
            isServing = true;
        }
        listener.accept(channel);
    }

    private Server startGrpcServer() {
        var callCharges = new CallCharges(peerMemory);
        try {
            return NettyServerBuilder.forAddress(
                            SocketlessListener.PLACEHOLDER_ADDRESS, InsecureServerCredentials.create())
                    .channelFactory(() -> listener)
                    .bossEventLoopGroup(eventLoops)
                    .workerEventLoopGroup(eventLoops)
                    // Netty sets options after the first write, which may have closed the file descriptor.
                    .withChildOption(ChannelOption.SO_KEEPALIVE, null)
                    .executor(callCharges)
                    .addStreamTracerFactory(callCharges)
                    .callExecutor(PeerServer::executorOf)
                    .fallbackHandlerRegistry(new Methods())
                    .intercept(new RightsCheck())
                    .maxInboundMessageSize(messageBytesMax)
                    .maxInboundMetadataSize(HEADER_BYTES_MAX)
                    .decompressorRegistry(DecompressorRegistry.emptyInstance())
                    .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION_MAX)
                    // Without a fixed window, gRPC sends a PING for each message to measure the round-trip time.
                    .flowControlWindow(NettyServerBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
                    .permitKeepAliveTime(500, TimeUnit.MILLISECONDS)
                    .permitKeepAliveWithoutCalls(true)
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("no socket is opened", e);
        }
    }

    private static <Q, R> @Nullable Executor executorOf(ServerCall<Q, R> call, Metadata headers) {
        return NON_BLOCKING_METHODS.contains(call.getMethodDescriptor().getFullMethodName()) ? Runnable::run : null;
    }

    /// Ends the calls whose users have lost the right to them. Must be called after each change of users.
    ///
    /// A connection is also closed if its user is gone or needs other limits now, so that the peer logs in again.
    public void endCallsWithRevokedRights() {
        for (var connection : connections.values()) {
            var user = connection.user();
            if (connection.isTrusted() != isTrusted(user)
                    || Arrays.stream(Right.values()).noneMatch(user::hasRight)) {
                connection.close();
            } else {
                connection.closeIfAnyCallMatches(method -> permissionError(connection, method) != null);
            }
        }
    }

    private static @Nullable String permissionError(PeerConnection connection, MethodDescriptor<?, ?> method) {
        var requiredRight = Right.requiredFor(method);
        return requiredRight == null
                ? "NOPERM No user may call this method"
                : connection.user().permissionError(requiredRight);
    }

    /// Closes all connections, and waits up to 2 s for their calls to end.
    @Override
    public synchronized void close() {
        isClosed = true;
        isServing = false;
        connections.values().forEach(PeerConnection::close);
        if (grpcServer != null) {
            try {
                grpcServer.shutdownNow().awaitTermination(2, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private final class RightsCheck implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            var connection = connections.get(new Endpoints(
                    call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                    call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)));
            if (connection == null) {
                return refuseCall(call, Status.UNAVAILABLE.withDescription("the connection is closed"));
            }
            // The call is counted before the check, so that a change of users at the same time cannot miss it.
            var method = call.getMethodDescriptor();
            connection.onCallStarted(method);
            var permissionErrorText = permissionError(connection, method);
            if (permissionErrorText != null) {
                connection.onCallEnded(method);
                refusalLog.recordRefusal(connection.peerIp(), permissionErrorText);
                return refuseCall(call, Status.PERMISSION_DENIED.withDescription(permissionErrorText));
            }
            if (!connection.isTrusted() && connection.activeCallCount() > UNTRUSTED_CONCURRENT_CALLS_MAX) {
                connection.onCallEnded(method);
                return refuseCall(call, Status.RESOURCE_EXHAUSTED.withDescription("too many calls at the same time"));
            }
            Context.current().addListener(over -> connection.onCallEnded(method), Runnable::run);
            return Contexts.interceptCall(
                    Context.current().withValue(PeerConnection.CONTEXT_KEY, connection), call, headers, next);
        }
    }

    private static <Q, R> ServerCall.Listener<Q> refuseCall(ServerCall<Q, R> call, Status status) {
        call.close(status, new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /// Finds the method of a call. Methods that are not offered pass the check of rights as well, so that a user
    /// without the right does not learn which services run here.
    private final class Methods extends HandlerRegistry implements MethodDescriptor.Marshaller<InputStream> {
        @Override
        public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
            for (var services : offeredServices) {
                var method = services.findMethod(name);
                if (method != null) {
                    return wrapInBoundedCall(method);
                }
            }
            var unknownMethod = MethodDescriptor.newBuilder(this, this)
                    .setType(MethodDescriptor.MethodType.UNKNOWN)
                    .setFullMethodName(name)
                    .build();

            return ServerMethodDefinition.create(
                    unknownMethod, (call, headers) -> refuseCall(call, PeerErrors.METHOD_NOT_OFFERED_STATUS));
        }

        private <Q, R> ServerMethodDefinition<InputStream, R> wrapInBoundedCall(
                ServerMethodDefinition<Q, R> definition) {
            var method = definition.getMethodDescriptor();
            // If gRPC expects a single request, it keeps that from our checks until the peer ends its side of the call.
            var streamingType = method.getType().serverSendsOneMessage()
                    ? MethodDescriptor.MethodType.CLIENT_STREAMING
                    : MethodDescriptor.MethodType.BIDI_STREAMING;
            var rawRequestMethod = method.toBuilder(this, method.getResponseMarshaller())
                    .setType(streamingType)
                    .build();
            return ServerMethodDefinition.create(rawRequestMethod, (call, headers) -> {
                if (NON_BLOCKING_METHODS.contains(method.getFullMethodName())) {
                    call.setOnReadyThreshold(UNSENT_REPLY_BYTES_MAX);
                }
                return new BoundedCall<>(definition, call, headers);
            });
        }

        @Override
        public InputStream stream(InputStream message) {
            return message;
        }

        @Override
        public InputStream parse(InputStream message) {
            return message;
        }
    }
}
