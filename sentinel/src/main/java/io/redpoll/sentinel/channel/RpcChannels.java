package io.redpoll.sentinel.channel;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.redpoll.platform.net.EventLoops;
import io.redpoll.platform.net.FileDescriptors;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.SocketBuffers;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.OpinionsReply;
import io.redpoll.proto.rpc.OpinionsRequest;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.SlotBalanceGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.sentinel.state.Shard;
import io.redpoll.sentinel.state.StateLimits;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One gRPC channel to each address, created at the first use, and the [probes][Probes] over which nodes are monitored.
/// Safe for use by any thread, except for the probes.
///
/// All connections share one event loop: a sentinel that monitors ten nodes wakes up once for all of them, not ten
/// times.
public final class RpcChannels implements Probes, AutoCloseable {
    /// How many connections to sentinels outside the group may be open. Any client of a monitored master can name its
    /// own server in a hello message, and one such connection can take a few megabytes.
    public static final int NON_MEMBER_CONNECTIONS_MAX = 4;

    /// How long a closed connection to such a sentinel may take to end.
    private static final int CLOSE_TIMEOUT_MS = 3_000;

    /// The connection timeout. It is short, because after a network outage a new attempt succeeds at once, while an old
    /// attempt waits for the system to retransmit its SYN.
    private static final int CONNECT_TIMEOUT_MS = 1_000;

    /// The system closes a connection if the peer's machine does not acknowledge its bytes for this time
    /// (`TCP_USER_TIMEOUT`), for the same reason. The machine of a slow process still acknowledges them,
    /// until its receive buffer is full.
    private static final int TCP_USER_TIMEOUT_MS = 1_000;

    private static final int HAND_OVER_REPORT_TIMEOUT_MS = 1_000;
    private static final int LEASE_GRANT_TIMEOUT_MS = 5_000;

    /// The limit for a node's replies that have no map. A client can make a sentinel monitor any server.
    private static final int NODE_REPLY_BYTES_MAX = 16 << 10;

    /// The unsent requests of a probe from which its stream is not ready.
    private static final int PROBE_UNSENT_BYTES_MAX = 1 << 10;

    /// How many requests of one node for a lease, and how many for a hand-over, may be in progress.
    private static final int PENDING_REQUESTS_PER_NODE_MAX = 8;

    /// How many channels to addresses outside the state may stay open even if the state is full.
    private static final int SPARE_CHANNELS_MIN = 64;

    /// A connection reads 4 KiB before timers and other connections get a turn. Netty would read and decrypt 1 MiB.
    private static final RecvByteBufAllocator SMALL_READ_ALLOCATOR =
            new FixedRecvByteBufAllocator(4 << 10).maxMessagesPerRead(1);

    /// Replaces an address that gRPC refuses, so that its calls fail as for any unknown host (RFC 6761).
    private static final String INVALID_HOST = "address.invalid";

    /// Never stops. gRPC needs it to end a call, even after the channel has terminated, and a blocking caller would
    /// otherwise wait for ever.
    private static @Nullable EventLoop processWideProbeLoop;

    private final EventLoop probeLoop = processWideProbeLoop();
    private final Supplier<SentinelEntry> ownSentinelEntry;
    private final PeerChannels peerChannels;
    private final Logins peerCredentials;
    private final TlsContext tls;
    private final Bootstrap respBootstrap = new Bootstrap()
            .group(probeLoop)
            .channelFactory(FileDescriptors::newOutgoingSocket)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
            .option(ChannelOption.RECVBUF_ALLOCATOR, SMALL_READ_ALLOCATOR)
            .option(ChannelOption.SO_RCVBUF, SocketBuffers.SMALL_BUFFER_BYTES)
            .option(ChannelOption.TCP_NODELAY, true);

    private record Open(PeerLogin login, ManagedChannel channel, long lastUsedAtNs) {}

    private final Map<String, Open> channelsByAddress = new ConcurrentHashMap<>();
    private final Semaphore nonMemberConnectionPermits = new Semaphore(NON_MEMBER_CONNECTIONS_MAX, true);

    /// Limit the requests of all nodes together. They are separate, because hand-overs must not hold up leases.
    private final Semaphore totalLeaseGrantPermits = new Semaphore(StateLimits.PROCESS_WIDE.nodesMax());

    private final Semaphore totalHandOverPermits = new Semaphore(StateLimits.PROCESS_WIDE.nodesMax());
    private volatile Supplier<ControlState> currentState = ControlState::empty;
    private volatile boolean isClosed;
    private volatile int channelsMax = Integer.MAX_VALUE;
    private volatile @Nullable Leases leaseGrantor;
    private volatile @Nullable Function<HandOverRequest, HandOverReply> handOverHandler;
    private final ExecutorService virtualThreadExecutor = Executors.newVirtualThreadPerTaskExecutor();

    /// @param ownSentinelEntry returns the entry with which this sentinel identifies itself to nodes
    /// @param tls the TLS context for all connections
    public RpcChannels(Supplier<SentinelEntry> ownSentinelEntry, Logins peerCredentials, TlsContext tls) {
        this.tls = tls;
        this.peerChannels = new PeerChannels(peerCredentials::forSentinels, tls::outgoingContext)
                .withHostLookups(this::hostLookupsFor);
        this.peerCredentials = peerCredentials;
        this.ownSentinelEntry = ownSentinelEntry;
        if (Epoll.isAvailable()) {
            respBootstrap.option(EpollChannelOption.TCP_USER_TIMEOUT, TCP_USER_TIMEOUT_MS);
        }
    }

    private HostLookups hostLookupsFor(String host) {
        return currentState.get().hasHost(host) ? HostLookups.FOR_KNOWN_HOSTS : HostLookups.FOR_UNTRUSTED_HOSTS;
    }

    /// Sets the state whose nodes and sentinels always keep their channels, and whose names are not strangers.
    ///
    /// @param nodesMax from about this many channels on, other channels are closed
    public void configureChannelRetention(Supplier<ControlState> stateSupplier, int nodesMax) {
        currentState = stateSupplier;
        channelsMax = nodesMax + SPARE_CHANNELS_MIN;
    }

    /// Sets who decides on the write leases of masters.
    public void setLeaseGrantor(Leases grantor) {
        leaseGrantor = grantor;
    }

    /// Sets what happens if a master asks to be replaced before it stops.
    ///
    /// @param handler called on a thread of its own; may block
    public void setHandOverHandler(Function<HandOverRequest, HandOverReply> handler) {
        handOverHandler = handler;
    }

    /// Not in a static initializer, which the JVM would never try again if no file descriptor was free.
    private static synchronized EventLoop processWideProbeLoop() {
        if (processWideProbeLoop == null) {
            processWideProbeLoop = EventLoops.createGroup(
                            1, Thread.ofPlatform().name("watch").daemon().factory())
                    .next();
        }
        return processWideProbeLoop;
    }

    /// The thread of all probes.
    public EventLoop probeLoop() {
        return probeLoop;
    }

    /// The shard service of a node of this shard, with a time limit for each call.
    public ShardGrpc.ShardBlockingStub shardNodeStub(Shard shard, NodeEntry node, int deadlineMs) {
        return ShardGrpc.newBlockingStub(channelTo(node, peerCredentials.forShard(shard)))
                .withMaxInboundMessageSize(NODE_REPLY_BYTES_MAX)
                .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
    }

    /// Like [#shardNodeStub], for a node of the cluster that may be in no shard yet.
    public ShardGrpc.ShardBlockingStub clusterNodeStub(NodeEntry node, int deadlineMs) {
        return ShardGrpc.newBlockingStub(channelTo(node, peerCredentials.forClusterNodes()))
                .withMaxInboundMessageSize(StateLimits.PROCESS_WIDE.messageBytesMax())
                .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
    }

    /// The service with the load of a node's slots, with a time limit for each call.
    public SlotBalanceGrpc.SlotBalanceBlockingStub slotBalanceStub(NodeEntry node, int deadlineMs) {
        return SlotBalanceGrpc.newBlockingStub(channelTo(node, peerCredentials.forClusterNodes()))
                .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
    }

    public PeersGrpc.PeersBlockingStub sentinelPeerStub(String host, int port, int deadlineMs) {
        return PeersGrpc.newBlockingStub(channelToSentinel(host, port))
                .withMaxInboundMessageSize(StateLimits.PROCESS_WIDE.messageBytesMax())
                .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
    }

    /// Whether the state has a sentinel with this address.
    public boolean isKnownSentinel(String host, int port) {
        return currentState.get().sentinels().stream()
                .anyMatch(other -> other.getHost().equals(host) && other.getPort() == port);
    }

    /// Asks for the group at an address over a connection of its own, so that nothing stays of a forged address.
    ///
    /// @param deadlineMs counts from when it is this caller's turn, see [#NON_MEMBER_CONNECTIONS_MAX]
    /// @throws StatusRuntimeException if no sentinel answers there
    public GroupReply askForGroup(String host, int port, GroupRequest request, int deadlineMs) {
        try {
            if (isKnownSentinel(host, port)) {
                return askOnNewConnection(host, port, request, deadlineMs);
            }
            nonMemberConnectionPermits.acquire();
            try {
                return askOnNewConnection(host, port, request, deadlineMs);
            } finally {
                nonMemberConnectionPermits.release();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw Status.CANCELLED.withCause(interrupted).asRuntimeException();
        }
    }

    private GroupReply askOnNewConnection(String host, int port, GroupRequest request, int deadlineMs)
            throws InterruptedException {
        if (virtualThreadExecutor.isShutdown()) {
            throw Status.UNAVAILABLE
                    .withDescription("this sentinel is shutting down")
                    .asRuntimeException();
        }
        var channel = openChannel(host, port, peerChannels);
        try {
            return PeersGrpc.newBlockingStub(channel)
                    .withMaxInboundMessageSize(StateLimits.PROCESS_WIDE.messageBytesMax())
                    .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS)
                    .group(request);
        } finally {
            channel.shutdownNow().awaitTermination(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        }
    }

    public ControlGrpc.ControlBlockingStub controlStub(String host, int port, int deadlineMs) {
        return ControlGrpc.newBlockingStub(channelToSentinel(host, port))
                .withMaxInboundMessageSize(StateLimits.PROCESS_WIDE.messageBytesMax())
                .withDeadlineAfter(deadlineMs, TimeUnit.MILLISECONDS);
    }

    /// The channel to another sentinel. It is closed by this object.
    public ManagedChannel channelToSentinel(String host, int port) {
        return channelTo(host, port, peerCredentials.forSentinels());
    }

    @Override
    public Probe newStatusProbe(NodeEntry node, Supplier<Shard> shard, Probe.Listener<StatusReply> listener) {
        var handOverPermits = new Semaphore(PENDING_REQUESTS_PER_NODE_MAX);
        var grantPermits = new Semaphore(PENDING_REQUESTS_PER_NODE_MAX);
        return new RpcProbe<>(
                () -> channelTo(node, peerCredentials.forShard(shard.get())),
                (channel, replies) -> ShardGrpc.newStub(channel)
                        .withMaxInboundMessageSize(NODE_REPLY_BYTES_MAX)
                        .withOnReadyThreshold(PROBE_UNSENT_BYTES_MAX)
                        .withExecutor(this::runOnProbeLoop)
                        .watch(replies),
                () -> statusRequest(shard.get(), node),
                new Probe.Listener<StatusReply>() {
                    @Override
                    public void onReply(StatusReply reply) {
                        if (reply.getAsksForHandOver()) {
                            runIfPermitsAvailable(
                                    handOverPermits, totalHandOverPermits, () -> serveHandOverRequest(shard, node));
                        } else if (reply.hasAsksForLease()) {
                            long leaseStartNs = reply.getAsksForLease().getFromNs(); // the task must not keep the reply
                            runIfPermitsAvailable(
                                    grantPermits, totalLeaseGrantPermits, () -> grantLease(shard, node, leaseStartNs));
                        } else {
                            listener.onReply(
                                    withLoginHintInRefusal(StatusTrimming.trimIfOversized(reply), shard.get()));
                        }
                    }

                    @Override
                    public void onMisconfiguration(String reason) {
                        listener.onMisconfiguration(reason);
                    }

                    @Override
                    public void onDisconnect(boolean wasConnectionRefused) {
                        listener.onDisconnect(wasConnectionRefused);
                    }
                });
    }

    private void runIfPermitsAvailable(Semaphore nodePermits, Semaphore totalPermits, Runnable task) {
        if (!nodePermits.tryAcquire()) {
            return;
        }
        if (!totalPermits.tryAcquire()) {
            nodePermits.release();
            return;
        }
        virtualThreadExecutor.execute(() -> {
            try {
                task.run();
            } finally {
                totalPermits.release();
                nodePermits.release();
            }
        });
    }

    private StatusRequest statusRequest(Shard shard, NodeEntry node) {
        var request = StatusRequest.newBuilder().setSentinel(ownSentinelEntry.get());
        var grantor = leaseGrantor;
        if (grantor != null) {
            grantor.termsFor(shard, node.getId()).ifPresent(request::setLeaseTerms);
        }
        return request.build();
    }

    private void grantLease(Supplier<Shard> shard, NodeEntry master, long leaseStartNs) {
        var grantor = leaseGrantor;
        if (grantor != null && grantor.tryGrant(shard.get().name(), master.getId())) {
            try {
                var request = LeaseRequest.newBuilder().setFromNs(leaseStartNs).build();
                var ignored = shardNodeStub(shard.get(), master, LEASE_GRANT_TIMEOUT_MS)
                        .grantLease(request);
            } catch (StatusRuntimeException unanswered) {
                // The master asks again.
            }
        }
    }

    private StatusReply withLoginHintInRefusal(StatusReply reply, Shard shard) {
        var refusal = reply.getFailoverRefusal();
        return refusal.isEmpty()
                ? reply
                : reply.toBuilder()
                        .setFailoverRefusal(refusal.substring(
                                        0, Math.min(refusal.length(), StateLimits.TEXT_LENGTH_MAX))
                                + ". Check " + peerCredentials.forShard(shard).configDirectiveNames())
                        .build();
    }

    /// Takes the shard only after the wait, because nobody is charged for an old state.
    private void serveHandOverRequest(Supplier<Shard> shard, NodeEntry master) {
        var handler = handOverHandler;
        var request = HandOverRequest.newBuilder().setNodeId(master.getId()).setGoal(HandOverGoal.TO_GO);
        try {
            var outcome = handler == null
                    ? HandOverReply.newBuilder()
                            .setNotLeading(true)
                            .setReason("the sentinel is starting")
                            .build()
                    : handler.apply(request.build());
            var ignored = shardNodeStub(shard.get(), master, HAND_OVER_REPORT_TIMEOUT_MS)
                    .reportHandOver(outcome);
        } catch (StatusRuntimeException rpcFailure) {
            // The node waits only for a few seconds, and closes its connections as soon as it has the report.
        }
    }

    @Override
    public Probe newOpinionsProbe(SentinelEntry sentinel, Probe.Listener<OpinionsReply> listener) {
        return new RpcProbe<>(
                () -> channelToSentinel(sentinel.getHost(), sentinel.getPort()),
                (channel, replies) -> PeersGrpc.newStub(channel)
                        .withMaxInboundMessageSize(StateLimits.PROCESS_WIDE.messageBytesMax())
                        .withOnReadyThreshold(PROBE_UNSENT_BYTES_MAX)
                        .withExecutor(this::runOnProbeLoop)
                        .opinions(replies),
                OpinionsRequest::getDefaultInstance,
                listener);
    }

    @Override
    public Probe newPingProbe(NodeEntry node, Supplier<Directives> directives, Probe.Listener<String> listener) {
        var ping = CommandEncoder.encode("PING");
        return newRespProbe(node, directives, listener, () -> ping, () -> StateLimits.TEXT_LENGTH_MAX);
    }

    @Override
    public Probe newInfoProbe(NodeEntry node, Supplier<Shard> shard, Probe.Listener<String> listener) {
        return newRespProbe(
                node,
                () -> shard.get().directives(),
                listener,
                () -> CommandEncoder.encode(renamedCommandName(shard.get().name(), "INFO"), "replication"),
                () -> Probes.infoReplyBytesMax(node, shard.get()));
    }

    /// The name under which the nodes of a master know a command.
    public String renamedCommandName(String masterName, String command) {
        return peerCredentials.renamedCommandName(masterName, command);
    }

    private Probe newRespProbe(
            NodeEntry node,
            Supplier<Directives> directives,
            Probe.Listener<String> listener,
            Supplier<byte[]> encodedCommand,
            IntSupplier replyBytesMax) {
        return new RespProbe(
                respBootstrap,
                node.getHost(),
                node.getPeerPort(),
                tls,
                directives,
                listener,
                encodedCommand,
                replyBytesMax);
    }

    private void runOnProbeLoop(Runnable task) {
        if (probeLoop.inEventLoop()) {
            task.run();
        } else {
            probeLoop.execute(task);
        }
    }

    private ManagedChannel channelTo(NodeEntry node, PeerLogin login) {
        return channelTo(node.getHost(), node.getPeerPort(), login);
    }

    /// If the login has changed, the former channel completes its calls and closes. A channel that a probe has
    /// shut down is replaced.
    private ManagedChannel channelTo(String host, int port, PeerLogin login) {
        var address = formatAddress(host, port);
        if (!channelsByAddress.containsKey(address)) {
            closeUnusedIfAtLimit();
        }
        var channel = channelsByAddress
                .compute(address, (_, open) -> {
                    if (open != null
                            && (!open.channel().isShutdown() || isClosed)
                            && open.login().user().equals(login.user())
                            && open.login().password().equals(login.password())) {
                        return new Open(login, open.channel(), System.nanoTime());
                    }
                    if (open != null) {
                        open.channel().shutdown();
                    }
                    var channelFactory = peerChannels
                            .withLogin(login)
                            .withHandlerBeforeTls(HandshakeBackoff.PROCESS_WIDE::newHandler);
                    return new Open(login, openChannel(host, port, channelFactory), System.nanoTime());
                })
                .channel();
        if (isClosed) {
            return channel.shutdownNow();
        }
        reconnectIfFailed(channel);
        return channel;
    }

    private static String formatAddress(String host, int port) {
        return hostOrInvalidIfTooLong(host) + ":" + port;
    }

    private static String hostOrInvalidIfTooLong(String host) {
        return host.length() > StateLimits.TEXT_LENGTH_MAX ? INVALID_HOST : host;
    }

    /// Closes the least recently used channels to addresses outside the state. They first complete their calls.
    private void closeUnusedIfAtLimit() {
        if (channelsByAddress.size() < channelsMax) {
            return;
        }
        var unusedChannelsByAddress = new HashMap<>(channelsByAddress);
        var state = currentState.get();
        for (var shard : state.shards()) {
            shard.nodes()
                    .forEach(node -> unusedChannelsByAddress.remove(formatAddress(node.getHost(), node.getPeerPort())));
        }
        state.sentinels()
                .forEach(other -> unusedChannelsByAddress.remove(formatAddress(other.getHost(), other.getPort())));
        var oldestFirst = new ArrayList<>(unusedChannelsByAddress.entrySet());
        oldestFirst.sort(Map.Entry.comparingByValue(Comparator.comparingLong(Open::lastUsedAtNs)));
        for (var entry : oldestFirst.subList(0, Math.max(0, unusedChannelsByAddress.size() - SPARE_CHANNELS_MIN) / 2)) {
            if (channelsByAddress.remove(entry.getKey(), entry.getValue())) {
                entry.getValue().channel().shutdown();
            }
        }
    }

    private ManagedChannel openChannel(String host, int port, PeerChannels channels) {
        try {
            return buildChannel(hostOrInvalidIfTooLong(host), port, channels);
        } catch (RuntimeException invalid) { // such as a port that is out of range
            return buildChannel(INVALID_HOST, 1, channels);
        }
    }

    private ManagedChannel buildChannel(String host, int port, PeerChannels channels) {
        var channelBuilder = channels.builderFor(host, port)
                .executor(virtualThreadExecutor)
                .eventLoopGroup(probeLoop)
                .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
                .withOption(ChannelOption.RECVBUF_ALLOCATOR, SMALL_READ_ALLOCATOR)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS);
        if (Epoll.isAvailable()) {
            channelBuilder.withOption(EpollChannelOption.TCP_USER_TIMEOUT, TCP_USER_TIMEOUT_MS);
        }
        return channelBuilder.build();
    }

    /// Makes a channel reconnect at once. By default, a channel backs off after each refused connection, for up to two
    /// minutes, but the callers need to know whether the peer is reachable now.
    private static void reconnectIfFailed(ManagedChannel channel) {
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.resetConnectBackoff();
        }
    }

    /// Whether the connection was refused, because no process listens on the port.
    static boolean isConnectionRefused(@Nullable Throwable failure) {
        for (var cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException
                    && String.valueOf(cause.getMessage()).contains("refused")) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        isClosed = true;
        channelsByAddress.values().forEach(open -> open.channel().shutdownNow());
        virtualThreadExecutor.shutdownNow();
    }
}
