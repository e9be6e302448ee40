package io.redpoll.node.server;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollSocketChannelConfig;
import io.netty.util.AttributeKey;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ConfigRewrite;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Runner;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.session.User;
import io.redpoll.platform.net.EventLoops;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Listens for RESP clients and runs their requests on the event loops that read them.
///
/// Each event loop gets a [Runner] of its own with its first connection. Uses native epoll if available, otherwise NIO.
public final class RespServer implements AutoCloseable {
    /// Marks the connections of [#listenExternal(List, int, int, int)].
    static final AttributeKey<Boolean> IS_EXTERNAL_CLIENT = AttributeKey.valueOf("external");

    private static final long DRAIN_TIMEOUT_SECONDS = 1;
    private static final int KEEPALIVE_PROBE_COUNT = 3;

    /// Linux refuses a longer time.
    private static final int KEEPALIVE_SECONDS_MAX = 32_767;

    private final ServerLimits limits;
    private final Sessions sessions;
    private final ReplyGate replyGate;
    private final Supplier<Runner> requestRunnerFactory;
    private final EventLoopGroup clientLoops;
    private final Map<EventLoop, Runner> requestRunnerByLoop = new ConcurrentHashMap<>();
    private final Map<EventLoop, ClosedConnections> closedConnectionsByLoop = new ConcurrentHashMap<>();
    private final Set<EventLoop> loopsWithCacheReleaseQueued = ConcurrentHashMap.newKeySet();
    private final EventLoopGroup acceptorLoops;
    private final Listeners plaintextListeners;
    private final Listeners tlsListeners;
    private final Listeners externalPlaintextListeners;
    private final Listeners externalTlsListeners;

    /// @param tls the TLS settings for clients of `tls-port`
    /// @param loopWatch monitors the event loops, including that of the listening sockets
    public RespServer(
            ServerLimits limits,
            int loopCount,
            Sessions sessions,
            ReplyGate replyGate,
            TlsContext tls,
            Supplier<Runner> requestRunnerFactory,
            LoopWatch loopWatch) {
        this.limits = limits;
        this.sessions = sessions;
        this.replyGate = replyGate;
        this.requestRunnerFactory = requestRunnerFactory;
        this.clientLoops = HandoffEventLoop.newGroup(
                loopCount,
                Thread.ofPlatform().name("loop-", 0).factory(),
                EventLoops.fastestTransport(() -> new BusyPolling(limits::busyPollUs, MonotonicClock.SYSTEM)));
        this.acceptorLoops =
                EventLoops.createGroup(1, Thread.ofPlatform().name("acceptor").factory());
        var handshakes = new TlsHandshakes(tls, limits, sessions, MemoryCeiling.PROCESS, this::serveClient);
        Consumer<Channel> acceptPlaintext = channel -> {
            enableKeepAlive(channel);
            serveClient(channel, limits.defaultUser());
        };
        Consumer<Channel> acceptTls = channel -> {
            enableKeepAlive(channel);
            handshakes.startHandshake(channel);
        };
        var acceptedSockets = new AcceptedSockets(sessions::countRejectedConnection);
        this.plaintextListeners = new Listeners(acceptorLoops, clientLoops, acceptedSockets, "port", acceptPlaintext);
        this.tlsListeners = new Listeners(acceptorLoops, clientLoops, acceptedSockets, "tls-port", acceptTls);
        this.externalPlaintextListeners = new Listeners(
                acceptorLoops,
                clientLoops,
                acceptedSockets,
                "cluster-external-port",
                markingClientsAsExternal(acceptPlaintext));
        this.externalTlsListeners = new Listeners(
                acceptorLoops,
                clientLoops,
                acceptedSockets,
                "cluster-external-tls-port",
                markingClientsAsExternal(acceptTls));
        new ClientLimitEnforcer(sessions, handshakes, acceptorLoops).start();
        loopWatch.addLoops(clientLoops);
        loopWatch.addLoops(acceptorLoops);
    }

    private static Consumer<Channel> markingClientsAsExternal(Consumer<Channel> acceptHandler) {
        return acceptHandler.andThen(channel -> channel.attr(IS_EXTERNAL_CLIENT).set(true));
    }

    /// Begins to accept clients at every address of `bind`, with TLS and without, and at the Unix socket.
    ///
    /// @throws IOException if an address cannot be bound, unless a leading hyphen marks it as optional
    public void listen(ServerConfig config) throws IOException {
        listen(config.bindAddresses(), config.port(), config.tlsPort(), config.tcpBacklog());
        if (!config.unixSocketPath().isEmpty()) {
            plaintextListeners.listenUnix(
                    config.unixSocketPath(),
                    config.unixSocketPermissions(),
                    config.unixSocketGroup(),
                    config.tcpBacklog());
        }
        if (!isListening()) {
            throw new IOException("Configured to not listen anywhere, exiting.");
        }
    }

    /// Begins to accept clients, with TLS and without.
    ///
    /// @param addresses in the format of `bind`
    /// @param port 0 for none
    /// @param tlsPort 0 for none
    /// @throws IOException if an address cannot be bound, unless a leading hyphen marks it as optional
    public void listen(List<String> addresses, int port, int tlsPort, int backlog) throws IOException {
        plaintextListeners.listen(new Listeners.Binding(addresses, port), backlog);
        tlsListeners.listen(new Listeners.Binding(addresses, tlsPort), backlog);
    }

    /// Begins to accept clients from outside the nodes' network: [io.redpoll.node.session.Connection#isExternal()] is
    /// true for them. They have the same rights as others.
    ///
    /// @param addresses in the format of `bind`
    /// @param port 0 for none
    /// @param tlsPort 0 for none
    /// @throws IOException if an address cannot be bound, unless a leading hyphen marks it as optional
    public void listenExternal(List<String> addresses, int port, int tlsPort, int backlog) throws IOException {
        externalPlaintextListeners.listen(new Listeners.Binding(addresses, port), backlog);
        externalTlsListeners.listen(new Listeners.Binding(addresses, tlsPort), backlog);
    }

    /// Changes the port or the addresses. Connected clients stay connected.
    ///
    /// @throws ConfigException if the new ones cannot be bound; the old ones then remain in use
    public void rebind(ServerConfig config) throws ConfigException {
        var portByListeners = new LinkedHashMap<Listeners, Integer>();
        portByListeners.put(plaintextListeners, config.port());
        portByListeners.put(tlsListeners, config.tlsPort());
        for (var external : List.of(externalPlaintextListeners, externalTlsListeners)) {
            if (external.binding().port() != 0) {
                portByListeners.put(external, external.binding().port());
            }
        }
        boolean takesFormerTlsPort =
                config.port() != 0 && config.port() == tlsListeners.binding().port();
        rebind(takesFormerTlsPort ? portByListeners.reversed() : portByListeners, config);
    }

    /// Moves all listeners to their new ports, or none. The order matters, because one may free a port that the
    /// next needs.
    private static void rebind(SequencedMap<Listeners, Integer> portByListeners, ServerConfig config)
            throws ConfigException {
        if (portByListeners.isEmpty()) {
            return;
        }
        var firstEntry = portByListeners.pollFirstEntry();
        var formerBinding = firstEntry.getKey().binding();
        firstEntry
                .getKey()
                .rebind(new Listeners.Binding(config.bindAddresses(), firstEntry.getValue()), config.tcpBacklog());
        try {
            rebind(portByListeners, config);
        } catch (ConfigException e) {
            firstEntry.getKey().rebind(formerBinding, config.tcpBacklog());
            throw e;
        }
    }

    /// Refuses a CONFIG REWRITE unless the next start has the present addresses and ports, or those of this start.
    /// Only these are known to work. The command line, for instance, may combine its port with a new `bind`.
    public void requireBindingsKnownToWork(ServerConfig rewrittenConfig, ServerConfig startupConfig)
            throws ConfigException {
        if (!isListening()) {
            throw ConfigRewrite.wouldNotStartError("it would listen nowhere");
        }
        var bindings = bindingsOf(rewrittenConfig);
        if (!bindings.equals(List.of(plaintextListeners.binding(), tlsListeners.binding()))
                && !bindings.equals(bindingsOf(startupConfig))) {
            throw new ConfigException("Rewriting config file: bind, port and tls-port have changed, and the next start"
                    + " would take only some of them from the file");
        }
    }

    private static List<Listeners.Binding> bindingsOf(ServerConfig config) {
        return List.of(
                new Listeners.Binding(config.bindAddresses(), config.port()),
                new Listeners.Binding(config.bindAddresses(), config.tlsPort()));
    }

    /// Whether clients can connect by TCP, TLS or the Unix socket.
    private boolean isListening() {
        return plaintextListeners.isListening() || tlsListeners.isListening();
    }

    /// Whether the server listens on the ports that this configuration names.
    public boolean listensOnPortsOf(ServerConfig config) {
        return plaintextListeners.binding().port() == config.port()
                && tlsListeners.binding().port() == config.tlsPort();
    }

    /// The addresses for clients of the internal network, in the format of INFO: `name=tcp,bind=*,port=6379`.
    public List<String> listenerInfoLines() {
        var lines = new ArrayList<String>();
        plaintextListeners.addInfoLines("tcp", lines);
        tlsListeners.addInfoLines("tls", lines);
        return lines;
    }

    /// The port for clients; the TLS port if it is the only one; 0 if there is none.
    public int port() {
        int port = plaintextListeners.port();
        return port != 0 ? port : tlsListeners.port();
    }

    /// The port for clients with TLS; 0 if there is none.
    public int tlsPort() {
        return tlsListeners.port();
    }

    /// Makes each event loop free its cached memory soon.
    public void releaseAllCachedBlocks() {
        requestRunnerByLoop.forEach((loop, runner) -> {
            if (loopsWithCacheReleaseQueued.add(loop)) {
                loop.execute(() -> {
                    loopsWithCacheReleaseQueued.remove(loop);
                    runner.releaseCachedBlocks();
                });
            }
        });
    }

    private void serveClient(Channel channel, User user) {
        var runner = requestRunnerByLoop.computeIfAbsent(channel.eventLoop(), loop -> requestRunnerFactory.get());
        var closedConnections =
                closedConnectionsByLoop.computeIfAbsent(channel.eventLoop(), loop -> new ClosedConnections());
        channel.pipeline()
                .addLast(new ClientConnection(
                        channel, user, MonotonicClock.SYSTEM, limits, sessions, replyGate, runner, closedConnections));
    }

    private void enableKeepAlive(Channel channel) {
        if (channel instanceof EpollSocketChannel tcpChannel) {
            enableKeepAlive(tcpChannel.config(), Math.min(limits.keepaliveSeconds(), KEEPALIVE_SECONDS_MAX));
        }
    }

    /// As in Redis: three probes, with a third of the time between them (anet.c, anetKeepAlive).
    private static void enableKeepAlive(EpollSocketChannelConfig socketConfig, int keepaliveSeconds) {
        if (keepaliveSeconds > 0) {
            socketConfig.setKeepAlive(true);
            socketConfig.setTcpKeepIdle(keepaliveSeconds);
            socketConfig.setTcpKeepIntvl(Math.max(1, keepaliveSeconds / KEEPALIVE_PROBE_COUNT));
            socketConfig.setTcpKeepCnt(KEEPALIVE_PROBE_COUNT);
        }
    }

    /// Returns when the event loops have completed all earlier tasks.
    public void awaitQueuedTasks() {
        for (var loop : clientLoops) {
            loop.submit(() -> {}).awaitUninterruptibly(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Override
    public void close() {
        plaintextListeners.close();
        tlsListeners.close();
        externalPlaintextListeners.close();
        externalTlsListeners.close();
        acceptorLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        clientLoops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
    }
}
