package io.redpoll.sentinel.resp;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.AclConfig;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.config.RenamedCommands;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.pubsub.Broadcast;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.pubsub.PubSubCommands;
import io.redpoll.node.security.AclCommands;
import io.redpoll.node.security.PeerRights;
import io.redpoll.node.security.UserChanges;
import io.redpoll.node.security.Users;
import io.redpoll.node.server.ClientCommands;
import io.redpoll.node.server.ClientsSection;
import io.redpoll.node.server.CommandCommands;
import io.redpoll.node.server.ConfiguredLimits;
import io.redpoll.node.server.ConnectionCommands;
import io.redpoll.node.server.CpuSection;
import io.redpoll.node.server.HelloInfo;
import io.redpoll.node.server.Info;
import io.redpoll.node.server.RespServer;
import io.redpoll.node.server.ServerSection;
import io.redpoll.node.server.StatsSection;
import io.redpoll.node.server.UpgradeCommands;
import io.redpoll.node.server.UserAccounts;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Sessions;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.script.EventScripts;
import io.redpoll.sentinel.script.ScriptQueue;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The RESP port of a sentinel. It uses the server code of a node, with the sentinel's commands.
public final class SentinelRespServer implements AutoCloseable {

    /// One event loop is enough, because clients send few requests, which are answered from memory.
    private static final int EVENT_LOOP_COUNT = 1;

    /// Events are compared with all patterns on the threads that check nodes and run failovers.
    private static final int PUBSUB_PATTERN_BYTES_MAX = 16 << 10;

    private static final HelloInfo HELLO_INFO = new HelloInfo() {
        @Override
        public String serverMode() {
            return "sentinel";
        }

        @Override
        public @Nullable String role() {
            return null;
        }
    };

    private final SentinelConfig config;
    private final RespServer server;
    private final Events events;
    private final Channels pubSubChannels;
    private final PeerServer peerServer;
    private final Sessions sessions;
    private final UserAccounts accounts;
    private final Users users;
    private final UserChanges userChangeProposer;
    private final ScriptQueue scriptQueue;
    private final AnnouncedHosts announcedHosts;
    private final OpenAccessWarning openAccessWarning;

    private final Runnable shutdownAction;
    private final Info infoReporter;
    private final CommandTable commandTable;

    /// Creates the server, which does not listen yet.
    ///
    /// @param peerServer takes over the connections that clients switch with UPGRADE
    /// @param tls the TLS context for clients of `tls-port`
    /// @param shutdownAction called by SHUTDOWN; must not block
    /// @throws IOException if the configured users or `rename-command` are not valid
    public SentinelRespServer(
            SentinelConfig config,
            ControlPlane controlPlane,
            PeerServer peerServer,
            TlsContext tls,
            Events events,
            LoopWatch loopWatch,
            Runnable shutdownAction)
            throws IOException {
        this.peerServer = peerServer;
        this.config = config;
        this.events = events;
        this.shutdownAction = shutdownAction;
        var clock = Clock.SYSTEM;
        var directives = config.directives().config();
        accounts =
                new UserAccounts(directives, Dialect.COMMON, config.directives().directory(), clock);
        users = accounts.users();
        var limits = new ConfiguredLimits(directives, KeyspaceDirectives.createLiveConfig(directives), users);
        sessions = new Sessions(limits);
        pubSubChannels = new Channels(limits::subscriberOutputBytesMax, PUBSUB_PATTERN_BYTES_MAX);
        userChangeProposer = accounts.newUserChanges(sessions, pubSubChannels, UserChanges.Cluster.NONE);
        scriptQueue = new ScriptQueue(config.directives().directory(), ScriptQueue.Timing.DEFAULT, events);
        announcedHosts = new AnnouncedHosts(config.localSettings());
        openAccessWarning = new OpenAccessWarning(
                config, () -> users.defaultUser().needsNoPassword() && !limits.acceptsOnlyLoopback(), events);
        infoReporter = new Info(List.of(
                new ServerSection(
                        clock,
                        HELLO_INFO,
                        config::peerPort,
                        this::listenerInfoLines,
                        config.processConfig().supervisionMode(),
                        directives.configFile()),
                new ClientsSection(sessions, limits, null, null, null),
                new StatsSection(new Counters(), sessions, accounts.aclLog(), pubSubChannels),
                new CpuSection(),
                new SentinelSection(controlPlane, scriptQueue, announcedHosts)));
        commandTable = buildCommandsAndLoadUsers(
                new SentinelCommands(controlPlane, config, announcedHosts),
                () -> controlPlane.controlGroup().state().shards().stream()
                        .map(Shard::name)
                        .toList());
        server = new RespServer(
                limits,
                EVENT_LOOP_COUNT,
                sessions,
                ReplyGate.ALWAYS_OPEN,
                tls,
                () -> new SentinelRunner(commandTable, clock, accounts.auditLog()),
                loopWatch);
        registerListeners(controlPlane);
    }

    private void registerListeners(ControlPlane controlPlane) {
        controlPlane.controlGroup().addListener(announcedHosts);
        announcedHosts.updateState(controlPlane.controlGroup().state());
        controlPlane.controlGroup().addListener(openAccessWarning);
        openAccessWarning.warnIfExposed(controlPlane.controlGroup().state());
        var eventScripts = new EventScripts(
                config.localSettings(),
                scriptQueue,
                () -> controlPlane.controlGroup().isLeader());
        events.subscribe((event, message) -> {
            var clientFacingMessage = announcedHosts.withClientFacingHosts(message);
            publish(event, clientFacingMessage);
            eventScripts.accept(event, clientFacingMessage);
        });
    }

    /// Creates the table of all commands, and loads the users, whose rules refer to it.
    private CommandTable buildCommandsAndLoadUsers(Family sentinelCommands, Supplier<List<String>> masterNames)
            throws IOException {
        List<Family> families = List.of(
                new ConnectionCommands(users, pubSubChannels::unsubscribeAll, HELLO_INFO),
                new UpgradeCommands(
                        peerServer, new PeerRights(PeerRights.ServerKind.SENTINEL, users, this::commandTable)),
                new ClientCommands(sessions, users, 1, () -> false),
                new AclCommands(users, accounts.aclLog(), userChangeProposer, this::commandTable),
                new CommandCommands(this::commandTable),
                new Family.Without(new PubSubCommands(pubSubChannels, Broadcast.NONE), Set.of("publish", "spublish")),
                new ProcessCommands(infoReporter, masterNames, shutdownAction),
                new LocalCommands(config, scriptQueue, announcedHosts, events),
                sentinelCommands);
        var directives = config.directives().config();
        CommandTable commands;
        try {
            commands =
                    CommandTable.of(families, RenamedCommands.of(directives).newNameByOriginalName(), Dialect.COMMON);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        users.setChangeListener(peerServer::endCallsWithRevokedRights);
        accounts.loadUsers(commands);
        if (AclConfig.of(directives).aclFile().isEmpty()) {
            var changedUsers = new ChangedUsers(users, config.configRewrite());
            users.setChangeListener(() -> {
                peerServer.endCallsWithRevokedRights();
                changedUsers.copyChangesToConfigRewrite();
            });
        }
        return commands;
    }

    private CommandTable commandTable() {
        return commandTable;
    }

    private List<String> listenerInfoLines() {
        return server.listenerInfoLines();
    }

    private void publish(String event, String message) {
        try (var arena = Arena.ofConfined()) {
            pubSubChannels.publish(toSlice(arena, event), toSlice(arena, message));
        }
    }

    private static Slice toSlice(Arena arena, String text) {
        var bytes = text.getBytes(StandardCharsets.UTF_8);
        var segment = arena.allocate(Math.max(1, bytes.length));
        Memory.copy(bytes, 0, segment.address(), bytes.length);
        return new Slice().point(segment.address(), bytes.length);
    }

    /// Begins to accept clients.
    ///
    /// @throws IOException if an address cannot be bound
    public void listen() throws IOException {
        server.listen(config.serverConfig());
    }

    /// The lines of `INFO everything`.
    public Stream<String> infoLines() {
        return infoReporter.linesOfAllSections();
    }

    /// The notification and reconfiguration scripts that run or wait.
    List<ScriptQueue.Pending> pendingScripts() {
        return scriptQueue.pendingScripts();
    }

    @Override
    public void close() {
        server.close();

        scriptQueue.close();
        announcedHosts.close();
        accounts.close();
    }
}
