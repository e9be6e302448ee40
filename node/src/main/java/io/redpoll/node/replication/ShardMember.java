package io.redpoll.node.replication;

import io.grpc.stub.ServerCallStreamObserver;
import io.netty.channel.SingleThreadEventLoop;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.JournalGate;
import io.redpoll.node.shard.Lease;
import io.redpoll.node.shard.LeaseGate;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.node.shard.StrictAgreement;
import io.redpoll.node.shard.StrictGate;
import io.redpoll.node.shard.WriteLease;
import io.redpoll.node.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PauseReply;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.proto.rpc.Refusal;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.TakeOverRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// This node as a member of its shard: a master with replicas, or a replica.
///
/// All changes of the role are made here, one at a time, under this object's monitor. They are caused by the sentinels'
/// calls ([ShardService]), a new cluster map, REPLICAOF, or the start of the node. [ShardRole] decides, and
/// [RoleEffects] carries out the decision. A change may wait for the disk and for a replica's thread, so event
/// loops only read the state, which needs no lock. The class is long because all these changes share that monitor.
public final class ShardMember implements AutoCloseable {
    static final String HAS_KEYS = "CLUSTER RESET can't be called with master nodes containing keys";

    private static final Logger LOG = Logger.getLogger(ShardMember.class.getName());
    private static final long FAILOVER_MS_MAX = TimeUnit.DAYS.toMillis(1);

    /// The longest pause that a sentinel may ask for. No command of an operator ends it.
    private static final long PAUSE_MS_MAX = 10_000;

    /// How long a hand-over waits for replicas to confirm earlier replies.
    private static final long CONFIRMATION_NS_MAX = TimeUnit.MILLISECONDS.toNanos(300);

    /// How long a replica waits for the result of an election. SENTINEL RESET can make the sentinels forget it.
    private static final long UNLINKED_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    /// The address that this node announces.
    ///
    /// @param host empty to use the address that others see
    /// @param peerPort where other processes connect, which in a cluster may be the TLS port
    public record Address(String host, int port, int peerPort) {}

    private final NodeIdentity identity;
    private final Address self;
    private final LocalData data;
    private final Supplier<ReplicationConfig> config;
    private final Feeds feeds = new Feeds();
    private final RespReplicas respReplicas;
    private final ReplicaWaits waits;
    private final FailoverPause failoverPause;
    private final StrictAgreement agreement;
    private final StrictGate gate;
    private final Lease lease;
    private final LeaseGrantors grantors = new LeaseGrantors(feeds);
    private final WriteLease writeLease;
    private final LeaseGate leaseGate;
    private final RedisMasters redisMasters;
    private final MasterLinks links;
    private final ShardRole role;
    private final RoleEffects effects;
    private final StandaloneRole standalone;
    private final FeedAdmission admission;
    private final LostWritesCheck lostWrites;

    private StartFiles startFiles = StartFiles.NONE;
    private volatile @Nullable Long electedAtNs;

    private final ServingChecks checks;
    private final Failover failover;
    private final BooleanSupplier hasSentinels;
    private final Sessions sessions;
    private volatile boolean isClosed;

    /// @param hasSentinels whether any sentinel monitors this node
    public ShardMember(
            NodeIdentity identity,
            Address self,
            PeerChannels peers,
            LocalData data,
            Sessions sessions,
            Supplier<ReplicationConfig> config,
            Path directory,
            Disk disk,
            RandomGenerator random,
            ScheduledExecutorService timer,
            BooleanSupplier hasSentinels) {
        this.identity = identity;
        this.self = self;
        this.data = data;
        this.sessions = sessions;
        this.config = config;
        this.hasSentinels = hasSentinels;
        var journal = data.journal();
        var state = data.state();
        respReplicas = new RespReplicas(feeds, data, config, random, this::acknowledged);
        waits = new ReplicaWaits(
                feeds,
                position -> {
                    feeds.quorum().askForAcknowledgements(data.time().nowNs());
                    respReplicas.askForAcknowledgements(position);
                },
                journal,
                () -> data.recovery().isAppendOnly());
        failoverPause = new FailoverPause(state, data.pauses(), timer);
        lostWrites = new LostWritesCheck(data, identity, failoverPause);
        standalone = new StandaloneRole(identity, data, config, directory, disk);
        agreement = new StrictAgreement(
                feeds.quorum(), journal, () -> standalone.hasSentinels() || hasSentinels.getAsBoolean(), data.time());
        gate = new StrictGate(
                journal,
                feeds.quorum(),
                new JournalGate(journal, data.recovery()::isTransitory),
                agreement,
                state,
                data.time());
        lease = new Lease(data.time());
        writeLease = new WriteLease(state, identity::shardId, grantors, data.time());
        leaseGate = new LeaseGate(writeLease, gate);
        redisMasters = new RedisMasters(
                data, identity, self, config, disk, random, feeds, standalone::isMonitoredReplica, this::replaceLink);
        var dataLoss = new DataLossPolicy(
                data,
                config,
                () -> standalone.hasSentinels() || hasSentinels.getAsBoolean(),
                () -> gate.config().isStrict());
        links = new MasterLinks(data, identity, self, peers, config, redisMasters, lease, dataLoss);
        checks = new ServingChecks(this, config, gate::config, agreement, dataLoss);
        var here = Master.node(identity.nodeId(), self.host(), self.peerPort());
        effects = new RoleEffects(
                data,
                feeds,
                respReplicas,
                waits,
                gate,
                writeLease,
                failoverPause,
                links,
                checks,
                standalone,
                lostWrites,
                this::disconnectSentinelClients,
                node -> new ShardRole(node, identity, here, journal, state, agreement, lease, random));
        role = effects.role();
        admission =
                new FeedAdmission(role, identity, self, data, feeds, links::current, hasSentinels, this::acknowledged);
        feeds.upstream(admission::upstream);
        failover = new Failover(this, peers);
        feeds.quorum()
                .voters(nodeId -> effects.assignment().isVoter(state.slots(), nodeId) && agreement.isCounted(nodeId));
        journal.file().onDurable(position -> links.durableMoved());
    }

    /// Sets how links to Redis servers are encrypted if `tls-replication` is on.
    public void tls(TlsContext context) {
        redisMasters.tls(context);
    }

    /// Sets the listener for messages that are published on the master of this node.
    public void onSaid(Consumer<Publication> listener) {
        links.onSaid(listener);
    }

    /// Sets the listener for changes of the role outside a cluster. It must not wait, and may ask its argument for the
    /// present master at any time.
    public synchronized void onRoleSaved(Consumer<Supplier<Optional<HostAndPort>>> listener) {
        standalone.onRole(() -> listener.accept(standalone::master));
    }

    /// Called after CONFIG REWRITE, so that the next start does not take the new `replicaof` for an operator's change.
    /// Does not take this object's monitor, because a change of the role may wait for the caller's transaction.
    ///
    /// @param isOverridden whether `replicaof` was set outside the rewritten file
    public void configurationRewritten(boolean isOverridden) throws IOException {
        standalone.rememberRewrite(isOverridden);
    }

    /// Sets the sentinels that this node asks for write leases.
    public void sentinels(WatchingSentinels watching) {
        grantors.sentinels(watching);
    }

    /// Decides when replies may be sent to clients.
    public ReplyGate gate() {
        return leaseGate;
    }

    StrictConfig strictConfig() {
        return gate.config();
    }

    /// Sets whether this node acknowledges writes only while it has a write lease.
    public void requireLease(boolean is) {
        writeLease.enable(is);
    }

    /// Applies the settings of strict mode.
    public void configure(StrictConfig next) {
        gate.configure(next);
    }

    /// Called before clients can connect and ask for the role.
    public void prepare() throws IOException {
        if (!data.state().isClusterEnabled()) {
            standalone.prepare();
        }
    }

    /// Sets the first role. In a cluster there is none until the map or a sentinel gives one. Otherwise it is the
    /// role before the restart, or the configured one.
    ///
    /// @param loaded what was found on disk; null without an append-only file
    public synchronized void start(@Nullable AofLoadResult loaded) throws IOException {
        startFiles = StartFiles.of(loaded, data, identity, gate.config());
        links.caughtUp(startFiles.areComplete());
        if (loaded != null && loaded.edited()) {
            effects.noteEditedLog();
        }
        if (!data.state().isClusterEnabled()) {
            writeLease.awaitTerms();
            standalone.resume(role, effects, loaded, gate.config());
            if (!standalone.hasSentinels()) {
                writeLease.forgetTerms();
            } else if (loaded == null && role.isMaster()) {
                lostWrites.begin();
            }
        }
    }

    /// Called when the master turns out to be of the other kind (Redpoll node or Redis server).
    private synchronized void replaceLink(MasterLink former, Master found) {
        if (links.current() != former) {
            return;
        }
        try {
            links.stop();
            effects.followAndKeepClients(found);
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "Cannot follow " + found + ": writing this node's role to disk failed", e);
        }
    }

    // Requests of sentinels.

    synchronized PromiseReply promise(PromiseRequest request) throws IOException {
        var reply = role.promise(request).toBuilder();
        if (!EpochTables.otherShard(data.journal().epochs(), identity.shardId()).isEmpty()) {
            reply.setFilePosition(Position.getDefaultInstance()).clearKeys(); // the data is that of a former shard
        } else if (links.current() == null) {
            startFiles
                    .endIfUnchanged(data, identity)
                    .or(this::endOfWritesIfNeeded)
                    .ifPresent(reply::setFilePosition);
        }
        return reply.setReplicaPriority(priority())
                .setStrict(agreement.replicas() > 0)
                .setMasterSilenceMs(lease.silenceMs())
                .setLease(LeaseRequest.newBuilder().setFromNs(data.time().nowNs()))
                .build();
    }

    /// Empty if the journal's end, and whether this node is caught up, already tell the sentinels what it has.
    private Optional<Position> endOfWritesIfNeeded() {
        var end = data.endOfWrites();
        boolean isEnding = data.state().is(ServingState.ENDING) && links.isCaughtUp();
        return isEnding || !end.equals(data.position()) ? Optional.of(end) : Optional.empty();
    }

    /// `replica-priority` as the sentinels see it: a node with a full disk is their last choice.
    private int priority() {
        int configured = config.get().priority();
        return configured != 0 && data.state().is(ServingState.DISK_FULL) ? Integer.MAX_VALUE : configured;
    }

    synchronized LeadReply becomeMaster(LeadRequest request) throws IOException {
        if (request.hasLeaseTerms()) {
            writeLease.terms(request.getLeaseTerms());
        }
        var reply = role.becomeMaster(request);
        if (reply.getPromoted()) {
            electedAtNs = data.time().nowNs();
            if (request.hasLease()) {
                leaseGranted(request.getLease());
            }
        }
        return reply;
    }

    /// Whether this node is the master because of an election that has ended less than this time ago.
    boolean wasElectedWithin(long ns) {
        var atNs = electedAtNs;
        return isMaster() && atNs != null && data.time().nowNs() - atNs < ns;
    }

    void leaseTerms(LeaseTerms terms) {
        writeLease.terms(terms);
        leaseGate.release();
    }

    void leaseGranted(LeaseRequest request) {
        if (role.isMaster()) {
            writeLease.granted(request.getFromNs());
            leaseGate.release();
        }
    }

    /// Makes clients ask the sentinels again: see [RoleEffects]. Without sentinels, the role was changed by FAILOVER on
    /// another node, which keeps the clients, as in Redis.
    private void disconnectSentinelClients() {
        if (!data.state().isClusterEnabled() && (standalone.hasSentinels() || hasSentinels.getAsBoolean())) {
            sessions.disconnectClients();
        }
    }

    synchronized FollowReply follow(FollowRequest request) throws IOException {
        if (!request.getForNewNode()) {
            return role.follow(request);
        }
        if (!identity.isNew() || data.state().isClusterEnabled()) {
            return FollowReply.newBuilder()
                    .setReason("it is not a new node, and may belong to another master. If not, send it REPLICAOF")
                    .build();
        }
        effects.follow(Master.at(request.getMasterHost(), request.getMasterPort()));
        return FollowReply.newBuilder().setFollowing(true).build();
    }

    synchronized AgreeReply agree(AgreeRequest request) {
        var reply = role.agree(request);
        gate.release();
        return reply;
    }

    synchronized PauseReply pause(PauseRequest request) {
        var refusal = refusePause(request);
        if (refusal != null) {
            return PauseReply.newBuilder()
                    .setReason(refusal)
                    .setPosition(data.position())
                    .build();
        }
        long endNs = data.time().nowNs() + TimeUnit.MILLISECONDS.toNanos(request.getMilliseconds());
        boolean isPaused =
                holdForHandOver(request.getMilliseconds(), () -> data.time().nowNs() - endNs > 0);
        return PauseReply.newBuilder()
                .setPaused(isPaused)
                .setReason(isPaused ? "" : "a slow command has not ended")
                .setPosition(data.position())
                .build();
    }

    private @Nullable String refusePause(PauseRequest request) {
        if (Integer.toUnsignedLong(request.getMilliseconds()) > PAUSE_MS_MAX) {
            return "a pause may last at most " + PAUSE_MS_MAX + " ms";
        }
        if (!role.isMaster(request.getEpoch())) {
            return role.isMaster()
                    ? "this node is the master in epoch " + role.masterEpoch()
                    : "this node is not the master";
        }
        // This pause would replace that of FAILOVER, and writes would continue while the replica takes over.
        return failover.state() == Failover.State.NO_FAILOVER ? null : "a FAILOVER is in progress";
    }

    /// Why this node is not linked to its master; empty if it is, or if it has none.
    String linkError() {
        var following = links.current();
        return following == null ? "" : following.linkError();
    }

    /// Whether this node is not in a cluster, was the last master that it knows of, and waits for an election or for
    /// its result.
    boolean awaitsElection() {
        long epoch = data.journal().epochs().epoch();
        boolean hasMaster = role.isMaster() || links.current() != null;
        return !hasMaster
                && epoch > 0
                && epoch == role.masterEpoch()
                && !data.state().isClusterEnabled();
    }

    List<NodeEntry> refusedReplicas() {
        return admission.refused();
    }

    long linkDownMs() {
        return checks.linkDownMs();
    }

    /// The status without the number of keys, which takes longer to count.
    StatusReply.Builder status() {
        boolean isMaster = role.isMaster();
        var following = links.current();
        var directives = config.get();
        return StatusReply.newBuilder()
                .setReplicaPriority(priority())
                .setStrict(agreement.replicas() > 0)
                .setUnannounced(!directives.isAnnounced())
                .setNodeId(identity.nodeId())
                .setShardId(identity.shardId())
                .setRole(isMaster ? Role.MASTER : Role.REPLICA)
                .setPromisedEpoch(identity.promisedEpoch())
                .setPosition(data.position())
                .setDurableOffset(data.journal().file().durable())
                .setMasterId(
                        following == null ? withoutMaster() : following.master().id())
                .setHost(self.host())
                .setPort(self.port())
                .setPeerPort(self.peerPort())
                .setCaughtUp(effects.isCaughtUp())
                .setNewerReplica(lostWrites.newerReplica())
                .setInFullSync(effects.isInFullSync())
                .setClusterEnabled(data.state().isClusterEnabled())
                .setLinkUp(following != null && following.link() == FeedReceiver.Link.CONNECTED)
                .setStrictReplicas(isMaster ? agreement.replicas() : 0)
                .setStrictWaiting(isMaster && !agreement.isReached())
                .setVotersVersion(agreement.version())
                .setLeaseMs(writeLease.durationMs())
                .setValidityFactor(directives.validityFactor())
                .setMissedMaster(
                        !checks.wasCurrent() && !hasWholeData() && (following == null || !following.hasMasterData()));
    }

    /// Returns this node's id if it [waits for an election][#awaitsElection()], and has promised no newer epoch;
    /// otherwise empty. Sentinels that have lost their state elect such a node.
    private String withoutMaster() {
        return awaitsElection() && role.masterEpoch() == identity.promisedEpoch() ? identity.nodeId() : "";
    }

    // Changes of the cluster map.

    /// Follows the master that the map names, if that is another node. The map alone never makes this node the
    /// master.
    public synchronized void mapChanged(SlotMap map) {
        effects.assignment().apply(map);
        effects.holdCommandsWithoutMaster();
        gate.release(); // a replica may have become a voter
    }

    /// Deletes all data and leaves the shard. The cluster map does not have this node any more.
    ///
    /// @return null on success, otherwise the reason of the failure
    synchronized @Nullable String leaveShard() throws IOException, InterruptedException {
        if (data.state().slots().shardOfNode(identity.nodeId()) != null) {
            return "this node was added to a cluster again";
        }
        if (role.isMaster()) {
            role.stepDown("this node leaves the cluster");
            if (data.keys() > 0) {
                return HAS_KEYS;
            }
        }
        links.stop();
        try (var buffer = new ReassemblyBuffer();
                var nothing = new FullSync(data, 0, EpochTable.EMPTY, buffer, 0, () -> false)) {
            nothing.replace();
        }
        identity.leave();
        links.caughtUp(false);
        return null;
    }

    // Requests of operators.

    /// REPLICAOF: follows the server at an address, whatever data is here. Waits for the disk.
    synchronized void replicaOf(String host, int port) throws IOException {
        effects.followAndKeepClients(Master.at(host, port));
    }

    /// REPLICAOF NO ONE: becomes the master in a new epoch, and no longer waits for the sentinels that watched
    /// this node before.
    synchronized void promoteMyself() throws IOException {
        standalone.rememberSentinels(false);
        writeLease.forgetTerms();
        gate.release();
        if (!role.isMaster()) {
            links.stop();
            role.becomeMaster(role.nextEpoch(), role.ownCoordinator());
        }
    }

    // The state and control of FAILOVER.

    Failover failover() {
        return failover;
    }

    /// Pauses writes until this node is not the master any more, or until [#resumeWrites()].
    ///
    /// @return false if the wait for a slow command was cancelled
    boolean pauseWritesForFailover(BooleanSupplier isCancelled) {
        return holdForHandOver(FAILOVER_MS_MAX, isCancelled);
    }

    /// Pauses writes for a hand-over. In strict mode, it also pauses reads, and waits until replicas have confirmed all
    /// held replies. Otherwise clients whose replies are still held when this node steps down would get no reply.
    private boolean holdForHandOver(long milliseconds, BooleanSupplier isCancelled) {
        boolean isStrict = gate.config().isStrict();
        failoverPause.pauseWrites(milliseconds, isStrict);
        if (!data.awaitWrites(isCancelled)) {
            return false;
        }
        feeds.quorum().askForAcknowledgements(data.time().nowNs());
        if (isStrict) {
            gate.awaitReplies(CONFIRMATION_NS_MAX);
        }
        return true;
    }

    void resumeWrites() {
        failoverPause.endPause();
    }

    /// Becomes the master again after a failed FAILOVER. The epoch must be newer than the one that the replica has
    /// promised.
    ///
    /// This node may no longer be the master when this method is called: a restarted replica may already have
    /// reconnected and reported the epoch that it promised, which makes this node step down.
    synchronized void becomeMasterAgain(long epoch) throws IOException {
        if (role.isMaster() || (links.current() == null && identity.promisedEpoch() < epoch)) {
            feeds.endAll("a failover was not completed");
            role.becomeMaster(epoch, role.ownCoordinator());
        }
    }

    /// Makes this replica the master, because its master has received FAILOVER. The request may be repeated.
    synchronized LeadReply takeOver(TakeOverRequest request) throws IOException {
        boolean hasBegun = data.journal().epochs().starts().stream()
                .anyMatch(start -> start.epoch() == request.getEpoch()
                        && start.coordinator().equals(request.getCoordinator()));
        if (hasBegun && role.isMaster()) {
            return LeadReply.newBuilder().setPromoted(true).build();
        }
        var refusal = refuseTakeOver(request);
        if (refusal != null) {
            return LeadReply.newBuilder().setReason(refusal).build();
        }
        var promise = role.promise(PromiseRequest.newBuilder()
                .setEpoch(request.getEpoch())
                .setCoordinator(request.getCoordinator())
                .build());
        if (!promise.getGranted()) {
            return LeadReply.newBuilder().setReason(promise.getReason()).build();
        }
        return role.becomeMaster(LeadRequest.newBuilder()
                .setEpoch(request.getEpoch())
                .setCoordinator(request.getCoordinator())
                .setIncarnation(promise.getIncarnation())
                .setPosition(promise.getPosition())
                .build());
    }

    private @Nullable String refuseTakeOver(TakeOverRequest request) {
        if (data.state().isClusterEnabled() || hasSentinels.getAsBoolean()) {
            return "sentinels choose the master of this node";
        }
        if (data.state().is(ServingState.ENDING)) {
            return ShardRole.ENDING;
        }
        if (!isSyncedWith(request.getMasterId())
                || Long.compareUnsigned(data.journal().end(), request.getOffset()) < 0) {
            return "it is not connected to this master, or lacks writes";
        }
        return request.getEpoch() == role.nextEpoch() ? null : "its next epoch is " + role.nextEpoch();
    }

    /// Follows the node that was told to become the master, which has all data of this one.
    synchronized void followSuccessor(Master successor) throws IOException {
        effects.followAndKeepClients(successor);
    }

    // Requests of replicas.

    /// Returns the reason why a replica is refused; null if it is accepted. A master steps down if the replica
    /// reports a newer epoch, or has writes that the master has lost.
    ///
    /// @param host the replica's address
    @Nullable
    Refusal admit(Hello hello, String host) {
        if (lostWrites.isOpen()) {
            checkForLostWrites(hello);
        }
        if (role.isNewer(hello)) {
            synchronized (this) {
                role.heard(hello);
            }
        }
        return admission.objection(hello, host);
    }

    /// Makes a restarted master wait for an election if a replica may have newer data.
    private synchronized void checkForLostWrites(Hello hello) {
        if (role.isMaster() && lostWrites.findsLostWrites(hello)) {
            startFiles = StartFiles.of(null, data, identity, gate.config());
            links.caughtUp(false);
            effects.holdCommands();
            role.stepDown("a replica may have writes that this node has lost in its restart. The sentinels will elect a"
                    + " master. If there are no sentinels, send REPLICAOF NO ONE to the node with the newest data");
        }
    }

    Refusal refusal(String reason) {
        return admission.refusal(reason);
    }

    /// Registers a replica, which the caller then starts; null if this node has just stepped down.
    synchronized @Nullable GrpcReplica feed(
            Hello hello, String host, ServerCallStreamObserver<MasterMessage> down, SingleThreadEventLoop loop) {
        return admission.feed(hello, host, down, loop);
    }

    private void acknowledged() {
        writeLease.acknowledged();
        gate.release();
        leaseGate.release();
        waits.check();
    }

    // Periodic tasks.

    /// Called about ten times a second while there is work.
    public void tick() {
        try {
            leaseGate.tick();
            respReplicas.tick();
            checks.run();
            var following = links.current();
            if (following != null && following.hasReplaced()) {
                noteReplaced(following);
            }
            if (!data.state().isClusterEnabled() && !standalone.hasSentinels() && hasSentinels.getAsBoolean()) {
                noteSentinels();
            }
            if (isForgottenReplica()) {
                followLastMaster();
            }
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.SEVERE, "Cannot update the replication state, trying again", e);
        }
    }

    /// Refuses writes if too few replicas keep up, and stale reads if the master is lost, according to the current
    /// configuration. A master that is still loading has no role yet, so it leaves that to its first [#tick].
    public void reassess() {
        if (!standalone.isStartingAsMaster()) {
            checks.apply();
        }
    }

    private synchronized void noteReplaced(MasterLink following) throws IOException {
        if (links.current() == following) {
            following.replaced();
            standalone.remember(role.masterEpoch(), following.master());
        }
    }

    /// Whether an election has ended this replica's link, and no sentinel has named a master since.
    private boolean isForgottenReplica() {
        return !isClosed
                && !data.state().isClusterEnabled()
                && standalone.expectedMaster() != null
                && links.isStoppedFor(UNLINKED_NS_MAX);
    }

    /// Connects as after a restart. If that master has become a replica, it names the new one.
    private synchronized void followLastMaster() throws IOException {
        var last = standalone.expectedMaster();
        if (last != null && isForgottenReplica()) {
            effects.followAndKeepClients(last.withId("").withoutReplacing());
        }
    }

    private synchronized void noteSentinels() throws IOException {
        standalone.rememberSentinels(true);
    }

    // State for all callers.

    public boolean isMaster() {
        return role.isMaster();
    }

    /// Whether clients are told that this node is a master. As in Redis, that is also so while it loads its data.
    public boolean isShownAsMaster() {
        return standalone.isStartingAsMaster() || role.isMaster();
    }

    /// The master that a replica names to clients, even without a link. Its host is empty if none is known.
    Master shownMaster() {
        var link = links.current();
        return link != null ? link.master() : Objects.requireNonNullElse(standalone.expectedMaster(), Master.at("", 0));
    }

    ShardRole role() {
        return role;
    }

    /// The link to the master; null if there is none.
    @Nullable
    MasterLink masterLink() {
        return links.current();
    }

    public Feeds feeds() {
        return feeds;
    }

    /// The replicas that use Redis's own protocol.
    RespReplicas respReplicas() {
        return respReplicas;
    }

    /// Whether this node has all data of the shard: it is the master, or a replica that is connected to the
    /// master.
    boolean hasWholeData() {
        var following = links.current();
        return role.isMaster() || (following != null && following.link() == FeedReceiver.Link.CONNECTED);
    }

    /// Whether this node is connected to the master with this id, and has a copy of its data.
    public boolean isSyncedWith(String masterId) {
        var following = links.current();
        return following != null
                && following.master().id().equals(masterId)
                && following.link() == FeedReceiver.Link.CONNECTED
                && following.isCaughtUp();
    }

    /// The id of the shard, 40 hexadecimal digits; empty before the first role.
    public String shardId() {
        return identity.shardId();
    }

    /// Whether the journal up to a position would survive a crash of this node: it is as durable here as
    /// configured, and a replica that can be elected has it. If the cluster map lists no replicas, the append-only
    /// file must have it, if there is one.
    public boolean isSafe(long position) {
        feeds.quorum().askForAcknowledgements(data.time().nowNs());
        var replicas = data.state().slots().replicas();
        var file = data.journal().file();
        return gate.isSafe(position)
                && (replicas.isEmpty()
                        ? !file.hasFile() || position <= file.written()
                        : feeds.isAnySuccessorAt(position, replicas, agreement.replicas() > 0));
    }

    /// Number of replicas that have all data and have answered recently.
    public int replicasInSync() {
        return checks.replicasInSync();
    }

    /// The number that `min-replicas-to-write` asks for.
    public int replicasToWrite() {
        return config.get().replicasToWrite();
    }

    /// Whether clients get current data here, at most ten seconds old: on the master, and on a replica that is or
    /// was recently connected to it.
    public boolean isCurrent() {
        return hasWholeData() || (links.isCaughtUp() && checks.wasCurrentLately());
    }

    /// Whether replies can be sent in strict mode, for INFO.
    String strictState() {
        return checks.strictState();
    }

    ReplicaWaits waits() {
        return waits;
    }

    NodeIdentity identity() {
        return identity;
    }

    /// Waits for all writes that began before a restriction, such as a pause, was set.
    public void awaitWrites() {
        data.awaitWrites();
    }

    LocalData data() {
        return data;
    }

    ReplicationConfig config() {
        return config.get();
    }

    @Override
    public void close() {
        synchronized (this) {
            isClosed = true;
            links.stop();
            role.close();
            redisMasters.close();
        }
        feeds.endAll("the node stops");
        respReplicas.close();
        links.close();
    }
}
