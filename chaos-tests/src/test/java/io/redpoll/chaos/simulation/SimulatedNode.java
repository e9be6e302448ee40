package io.redpoll.chaos.simulation;

import com.google.protobuf.ByteString;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.AofLoader;
import io.redpoll.node.journal.AofRollback;
import io.redpoll.node.journal.AofWriter;
import io.redpoll.node.journal.CommandSink;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.JournalException;
import io.redpoll.node.journal.Rewrite;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.Feed;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.JournalGate;
import io.redpoll.node.shard.Lease;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.MasterState;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.Quorum;
import io.redpoll.node.shard.ReplicationChain;
import io.redpoll.node.shard.ShardAssignment;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.node.shard.StrictAgreement;
import io.redpoll.node.shard.StrictGate;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.Welcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The process of a node: the classes of `node.shard`, a simple dataset instead of the keyspace,
/// and steps instead of threads.
final class SimulatedNode implements ShardRole.Effects, Feed.Node, FeedReceiver.Node {
    private static final Path DIRECTORY = Path.of("/data");
    private static final JournalConfig CONFIG = new JournalConfig(
            true,
            DIRECTORY,
            "appendonlydir",
            "appendonly.aof",
            JournalConfig.Fsync.ALWAYS,
            false,
            0,
            0,
            true,
            JournalConfig.Verify.LENIENT,
            false,
            1 << 20,
            0);

    private static final FeedReceiver.Settings SETTINGS =
            new FeedReceiver.Settings("node", 0, false, Cluster.SILENCE_MS_MAX, Cluster.SILENCE_MS_MAX);
    private static final Feed.Limits LIMITS = new Feed.Limits(1 << 20, Cluster.HEARTBEAT_NS);

    private static final int BUFFER_BYTES = 1 << 20;

    /// The address of a buffer for records that are about to be appended to the journal.
    private static final ThreadLocal<Long> BUFFER = ThreadLocal.withInitial(
            () -> Arena.global().allocate(BUFFER_BYTES, 8).address());

    /// The probability that the thread of a command is delayed before it replies, while other threads continue.
    private static final double DELAYED = 0.002;

    /// The data as it was when a rewrite of the append-only file began.
    private record Base(Rewrite rewrite, String commands) {}

    private final Machine machine;
    private final NodeIdentity identity;
    private final Master self;
    private final Journal journal;
    private final AofLoadResult loaded;
    private final ServingState state;
    private final Quorum quorum = new Quorum();
    private final StrictAgreement agreement;
    private final StrictGate gate;
    private final Lease lease;

    private final ShardRole role;
    private final ShardAssignment assignment;
    private final List<Connection> served = new ArrayList<>();

    private SimulatedDataset data = new SimulatedDataset();
    private AofWriter writer;
    private boolean isWriting;
    private @Nullable Base base;
    private @Nullable FeedReceiver link;
    private boolean keepsStream;
    private boolean caughtUp;
    private boolean wasCurrent;

    SimulatedNode(Machine machine) throws IOException {
        this.machine = machine;
        var random = machine.world.random();
        identity = NodeIdentity.open(DIRECTORY, machine.disk(), random);
        self = Master.withIdAndAddress(identity.nodeId(), "node", machine.place + 1);
        journal = new Journal(CONFIG);
        try {
            loaded = load(data);
            journal.resetTo(loaded.endPosition(), loaded.epochHistory());
            writer = newWriter(loaded);
        } catch (IOException e) {
            journal.close();
            throw e;
        }
        state = new ServingState(true, identity.nodeId());
        agreement = new StrictAgreement(quorum, journal, () -> true, machine);
        var gateClock = machine.interference().gateClock(machine);
        gate = new StrictGate(journal, quorum, new JournalGate(journal, () -> false), agreement, state, gateClock);
        lease = new Lease(machine);

        role = new ShardRole(this, new MasterState(), identity, () -> self, journal, state, agreement, lease, random);
        assignment = new ShardAssignment(role, this);

        quorum.setVoterRule(nodeId -> assignment.isVoter(state.slotMap(), nodeId) && agreement.countsAcksFrom(nodeId));
        journal.file().addDurableListener(position -> onDurable());
    }

    private AofLoadResult load(SimulatedDataset into) throws IOException {
        return new AofLoader(CONFIG, machine.disk()).load(new CommandSink() {
            @Override
            public void onCommand(int db, Slice[] arguments, int count) {
                if (count != 3) {
                    throw new IllegalArgumentException("wrong number of arguments");
                }
                into.run(text(arguments[0]), text(arguments[1]), text(arguments[2]));
            }
        });
    }

    private static String text(Slice slice) {
        return slice.prefixAsText(Integer.MAX_VALUE);
    }

    private AofWriter newWriter(AofLoadResult from) throws IOException {
        return AofWriter.createUnstarted(journal, CONFIG, machine.disk(), () -> 0, from, failure -> {});
    }

    void start() throws IOException {
        caughtUp = EpochTables.hasLoadedCompleteShard(loaded, identity.shardId());
        configure();
        if (machine.map().getVersion() > 0) {
            apply(machine.map());
        }
        tick();
    }

    private void configure() {
        gate.configure(machine.strict());
    }

    private void tick() throws IOException {
        configure();
        wasCurrent |= role.isMaster() || isLinked();
        var following = link;
        if (following != null) {
            following.reconnectIfTimedOut();
        }
        List.copyOf(served).forEach(Connection::tick);
        machine.after(this, Cluster.TICK_NS, this::tick);
    }

    private boolean isLinked() {
        return link != null && link.linkState() == FeedReceiver.Link.CONNECTED;
    }

    /// Frees off-heap memory after the process has ended.
    void free() {
        served.forEach(Connection::free);
        writer.kill();
        journal.close();
    }

    Machine machine() {
        return machine;
    }

    NodeIdentity identity() {
        return identity;
    }

    Journal journal() {
        return journal;
    }

    ShardRole role() {
        return role;
    }

    SimulatedDataset data() {
        return data;
    }

    StrictGate gate() {
        return gate;
    }

    NodeEntry entry() {
        return NodeEntry.newBuilder()
                .setId(identity.nodeId())
                .setHost(self.host())
                .setPort(self.port())
                .setPeerPort(self.port())
                .build();
    }

    // Called by [ShardRole] when the role changes.

    @Override
    public long keyCount() {
        return data.size();
    }

    @Override
    public boolean isFollowing() {
        return link != null;
    }

    @Override
    public boolean isInFullSync() {
        return link != null && link.linkState() == FeedReceiver.Link.SYNC;
    }

    @Override
    public boolean hasCompleteCopy() {
        return link == null ? caughtUp : link.hasCompleteCopy();
    }

    @Override
    public void setHasCompleteCopy(boolean is) {
        caughtUp = is;
    }

    @Override
    public void pauseCommandsForRoleChange() {}

    @Override
    public void onElected() {}

    @Override
    public void onEpochPromised() {}

    @Override
    public void awaitWritesInProgress() {}

    @Override
    public void onMasterPeriodEnded(long masterPeriod, String reason) {
        gate.onSteppedDown(masterPeriod, true);
        served.forEach(connection -> connection.end(reason));
    }

    @Override
    public void beforeEpochBegins(long epoch) {}

    @Override
    public void onEpochBegun() {
        machine.cluster()
                .becameMaster(machine, identity.nodeId(), journal.epochHistory().epoch());
        write();
    }

    @Override
    public void onBecameMaster() {}

    @Override
    public void stopFollowing() {
        var following = link;
        if (following != null) {
            link = null;
            if (!keepsStream) {
                following.stop();
                following.disconnect();
            }
            caughtUp = following.hasCompleteCopy();
        }
    }

    @Override
    public void onMasterAssigned(Master master) {}

    @Override
    public boolean keepLinkIfSameMaster(Master master) {
        return link != null && link.master().hasSameAddress(master);
    }

    @Override
    public void startFollowing(Master master) {
        stopFollowing();
        state.addRestrictions(ServingState.REPLICA);
        var transport = new Connection.Dialer(this);
        link = new FeedReceiver(this, transport, journal, identity, true, lease, SETTINGS, machine, master, caughtUp);
        transport.receiver(link);
        link.connect();
    }

    // Requests of sentinels.

    PromiseReply promise(PromiseRequest request) throws IOException {
        var following = link;
        keepsStream = machine.interference().keepsStreamAfterPromise();
        var reply = role.promiseEpoch(request);
        if (keepsStream) {
            link = following;
            keepsStream = false;
        }
        return reply;
    }

    LeadReply becomeMaster(LeadRequest request) throws IOException {
        apply(request.getMap());
        return role.becomeMaster(request);
    }

    FollowReply follow(FollowRequest request) throws IOException {
        return role.follow(request);
    }

    AgreeReply agree(AgreeRequest request) {
        var reply = role.agreeOnVoters(request);
        gate.releaseSafeReplies();
        return reply;
    }

    void apply(ClusterMap map) {
        if (map.getVersion() <= state.slotMap().version()) {
            return;
        }
        machine.map(map);
        var slots = new SlotMap(map, identity.nodeId());
        state.setSlotMap(slots);
        assignment.applyClusterMap(slots);
    }

    StatusReply status() {
        boolean isMaster = role.isMaster();
        return StatusReply.newBuilder()
                .setNodeId(identity.nodeId())
                .setShardId(identity.shardId())
                .setRole(isMaster ? Role.MASTER : Role.REPLICA)
                .setPromisedEpoch(identity.promisedEpoch())
                .setPosition(EpochTables.endPosition(journal))
                .setDurableOffset(journal.file().durable())
                .setMasterId(link == null ? "" : link.master().id())
                .setCaughtUp(hasCompleteCopy())
                .setLinkUp(isLinked())
                .setStrictReplicas(isMaster ? agreement.configuredAckCount() : 0)
                .setStrictWaiting(isMaster && !agreement.isAgreementReached())
                .setVotersVersion(agreement.votersVersion())
                .setMissedMaster(!wasCurrent && !isMaster && !isLinked())
                .build();
    }

    // Requests of clients.

    /// CLUSTER RESET on a replica that is not in the map: it keeps its id, and deletes its data and its promise.
    void reset() throws IOException {
        if (state.slotMap().shardOfNode(identity.nodeId()) == null && !role.isMaster()) {
            stopFollowing();
            replace("", 0, EpochTable.EMPTY);
            complete(Objects.requireNonNull(base));
            identity.leaveShard();
            caughtUp = false;
        }
    }

    /// Runs a command if this node is the master.
    ///
    /// @param noAnswer receives true if the command was refused, and false if it may or may not have run
    void run(ClientCommand command, Consumer<ClientReply> answer, Consumer<Boolean> noAnswer) {
        if (!role.isMaster() || state.hasRestriction(ServingState.REPLICA)) {
            noAnswer.accept(true);
            return;
        }
        long masterPeriod = state.masterGeneration();
        var reply = execute(command);
        Runnable hold = () -> hold(masterPeriod, () -> answer.accept(reply), () -> noAnswer.accept(false));
        if (machine.world.happens(DELAYED)) {
            machine.after(this, machine.world.milliseconds(1, 600), hold::run);
        } else {
            hold.run();
        }
    }

    private ClientReply execute(ClientCommand command) {
        if (command.isRead()) {
            return data.read(command.key());
        }
        append(command.text());
        data.run(command.name(), command.key(), command.value());
        return ClientReply.OK;
    }

    /// Sends a reply as soon as the gate allows it.
    private void hold(long masterPeriod, Runnable send, Runnable onLoss) {
        var condition = gate.conditionForDataReply(masterPeriod);
        if (condition == null) {
            send.run();
        } else {
            condition.notifyWhenMet(new ReplyGate.Waiter() {
                @Override
                public void onConditionMet() {
                    send.run();
                }

                @Override
                public void onReplyLost() {
                    onLoss.run();
                }
            });
        }
    }

    private void append(String text) {
        var bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        long buffer = BUFFER.get();
        Memory.copy(bytes, 0, buffer, bytes.length);
        journal.append(0, Frame.NO_SLOT, 0, buffer, bytes.length);
        write();
    }

    // The append-only file.

    /// Schedules a write and an fsync of the new records.
    private void write() {
        if (!isWriting) {
            isWriting = true;
            machine.after(this, machine.world.microseconds(50, 1_500), () -> {
                isWriting = false;
                boolean isMore = writer.writePendingRecords();
                if (isMore) {
                    write();
                }
            });
        }
    }

    private void onDurable() {
        var following = link;
        if (following != null) {
            following.acknowledge();
        }
    }

    // Called by [Feed], and for its connection.

    /// Accepts a replica's stream; null if this node is not the master.
    @Nullable
    Feed feed(Hello hello, Connection connection) {
        role.stepDownIfSuperseded(hello);
        var upstream = replicationChain();
        if (upstream == null) {
            return null;
        }
        var term = new Feed.Term(self, identity.shardId(), "", upstream);
        var feed = new Feed(this, connection, journal, quorum, term, hello, LIMITS, machine);
        quorum.add(feed);
        served.add(connection);
        return feed;
    }

    void sendSnapshot(Feed feed) {
        feed.markSnapshotPosition();
        var ignored = feed.beginSnapshot();
        var bytes = data.snapshot().getBytes(StandardCharsets.ISO_8859_1);
        Memory.copy(bytes, 0, BUFFER.get(), bytes.length);
        for (int at = 0; at < bytes.length; ) {
            at += feed.sendSnapshotChunk(BUFFER.get() + at, bytes.length - at);
        }
        feed.endSnapshot();
    }

    void closed(Feed feed, Connection connection) {
        quorum.remove(feed);
        served.remove(connection);
    }

    @Override
    public long usedMemoryBytes() {
        return 0;
    }

    @Override
    public long oldestResumablePosition() {
        return 0;
    }

    @Override
    public @Nullable ReplicationChain replicationChain() {
        return role.isMaster() ? new ReplicationChain(role.masterEpoch(), List.of()) : null;
    }

    // Called by [FeedReceiver].

    @Override
    public boolean hasUnappliedRecord() {
        return false;
    }

    @Override
    public boolean isDiskFull() {
        return false;
    }

    /// If the node has keys from a damaged file and the master has none, its log asks the operator to decide.
    @Override
    public boolean allowsDataReplacement(Master master, String loss) {
        if (machine.disk().isDamaged()
                && journal.epochHistory().epochStarts().isEmpty()
                && loss.contains("no common history")) {
            machine.after(this, machine.world.milliseconds(1, 600), machine::restartEmpty);
        }
        return false;
    }

    @Override
    public boolean tryBackUpUnrelatedData(Master master) {
        return false;
    }

    @Override
    public void countLostBytes(long bytes) {}

    @Override
    public void awaitAofCatchUp() {}

    @Override
    public void onLinkUp() {}

    @Override
    public void onPublication(Publication publication) {}

    @Override
    public FeedReceiver.Resynchronization beginFullSync(Welcome welcome, EpochTable history) {
        var received = new StringBuilder();
        return new FeedReceiver.Resynchronization() {
            @Override
            public void addChunk(ByteString commands, boolean more) {
                received.append(commands.toString(StandardCharsets.ISO_8859_1));
            }

            @Override
            public boolean tryReplaceData() {
                try {
                    SimulatedNode.this.replace(received.toString(), welcome.getStartOffset(), history);
                    return true;
                } catch (IOException fatal) {
                    throw new UncheckedIOException(fatal);
                }
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void append(Frames message) {
        long offset = message.getOffset();
        var frames = message.getBytes().toByteArray();
        if (frames.length > BUFFER_BYTES) {
            throw new AssertionError("%d bytes at once".formatted(frames.length));
        }
        long buffer = BUFFER.get();
        Memory.copy(frames, 0, buffer, frames.length);
        journal.appendFrames(offset, buffer, frames.length);
        for (int at = 0; at < frames.length; at += Frame.totalBytes(buffer + at)) {
            long frame = buffer + at;
            if ((Frame.flags(frame) & (Frame.FLAG_EPOCH_START | Frame.FLAG_NOOP)) == 0) {
                var text = new byte[Frame.payloadLength(frame)];
                Memory.copy(Frame.payloadAddress(frame), text, 0, text.length);
                data.runAll(new String(text, StandardCharsets.ISO_8859_1));
            }
        }
        write();
    }

    /// Replaces all data, as after a full resynchronization. The old file stays until the new file is complete.
    private void replace(String commands, long position, EpochTable history) throws IOException {
        data = new SimulatedDataset();
        data.runAll(commands);
        journal.resetTo(position, history);
        journal.startRecording();
        var begun = new Base(writer.begin(false), commands);
        base = begun;
        boolean ignored = writer.writePendingRecords(); // begins a file after the new base
        machine.after(this, machine.world.microseconds(100, 20_000), () -> complete(begun));
    }

    /// Writes the new base, unless another rewrite has taken the place of this one.
    private void complete(Base begun) throws IOException {
        if (!begun.equals(base)) {
            return;
        }
        base = null;
        begun.rewrite()
                .baseFileChannel()
                .write(ByteBuffer.wrap(begun.commands().getBytes(StandardCharsets.ISO_8859_1)));
        begun.rewrite().commit();
        write();
    }

    /// An I/O error ends the process here, because it concerns the append-only file.
    @Override
    public boolean tryRollBackTo(long position) {
        try {
            return cutFileTo(position);
        } catch (IOException fatal) {
            throw new UncheckedIOException(fatal);
        }
    }

    private boolean cutFileTo(long position) throws IOException {
        if (base != null) {
            complete(base);
        }
        writer.close();
        boolean isCut = true;
        try {
            var ignored = new AofRollback(CONFIG, machine.disk()).truncateAndSaveRemovedRecords(position);
        } catch (JournalException beforeTheIncrements) {
            isCut = false;
        }
        var before = new SimulatedDataset();
        var left = load(before);
        if (isCut) {
            data = before;
            journal.resetTo(left.endPosition(), left.epochHistory());
        }
        writer = newWriter(left);
        return isCut && journal.end() == position;
    }
}
