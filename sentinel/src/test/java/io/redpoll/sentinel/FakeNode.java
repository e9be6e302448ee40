package io.redpoll.sentinel;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.EndLeaseRequest;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.LeaseEnded;
import io.redpoll.proto.rpc.LeaseGranted;
import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PauseReply;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A fake data node: it follows the rules of elections, and answers PING and INFO of clients.
final class FakeNode extends ShardGrpc.ShardImplBase implements AutoCloseable {
    private final NodeEntry entry;
    private @Nullable PeerPort port;
    private Role role = Role.REPLICA;
    private long promised;
    private long incarnation;
    private long keys;
    private String coordinator = "";
    private Position position = Position.getDefaultInstance();
    private boolean caughtUp;
    private boolean missedMaster;
    private String masterId = "";
    private int priority = 100;
    private boolean announced = true;
    private volatile String info = "role:master";
    private volatile boolean hangsForClients;
    private boolean losesNextPromise;
    private int strictReplicas;
    private long votersVersion;
    private List<String> holders = List.of();
    private boolean losesAgreements;
    private boolean canLink = true;
    private List<NodeEntry> refusedReplicas = List.of();
    private long linkDownMs;
    private volatile boolean isSuspended;
    private volatile Runnable beforePromise = () -> {};
    private final Collection<StreamObserver<StatusReply>> watchers = new ConcurrentLinkedQueue<>();

    /// The requests for write leases that the sentinels have granted.
    final Collection<LeaseRequest> leases = new ConcurrentLinkedQueue<>();

    /// The last terms of the write lease that the sentinels have sent.
    volatile LeaseTerms terms = LeaseTerms.getDefaultInstance();

    /// The terms that came with each appointment.
    final Queue<LeaseTerms> appointments = new ConcurrentLinkedQueue<>();

    volatile boolean isClusterEnabled = true;
    volatile boolean hasLeaseEnded;
    volatile String shardId = "";

    /// The map that this node reports if it is asked for it.
    volatile ClusterMap map = ClusterMap.getDefaultInstance();

    FakeNode(int number, int port) {
        entry = entry(number, port);
        start();
    }

    static NodeEntry entry(int number, int port) {
        return NodeEntry.newBuilder()
                .setId(String.format("%040x", number))
                .setHost("127.0.0.1")
                .setPort(port)
                .setPeerPort(port)
                .build();
    }

    NodeEntry entry() {
        return entry;
    }

    String id() {
        return entry.getId();
    }

    /// Starts the node as after a restart: it is neither a replica nor a master until it gets a request.
    void start() {
        incarnation++;
        role = Role.REPLICA;
        masterId = "";
        missedMaster = true;
        port = new PeerPort(new HostAndPort(entry.getHost(), entry.getPort()), this::answer);
        var ignored = port.server().offerServices(this);
    }

    private String answer(String command) {
        if (hangsForClients) {
            return "";
        }
        var text = info;
        return command.equals("INFO") ? "$" + text.length() + "\r\n" + text + "\r\n" : "+PONG\r\n";
    }

    synchronized void write(int bytes) {
        position = position.toBuilder().setOffset(position.getOffset() + bytes).build();
        caughtUp = true;
    }

    synchronized void copy(FakeNode master) {
        position = master.position;
        caughtUp = true;
    }

    /// Simulates a restart without an append-only file: the node has the keys of its last snapshot, but does not know
    /// how old they are.
    synchronized void loadSnapshot(long keyCount) {
        position = Position.getDefaultInstance();
        caughtUp = false;
        keys = keyCount;
    }

    /// Makes the node a standalone master, as by its own configuration.
    synchronized void becomeStandaloneMaster(String replication) {
        isClusterEnabled = false;
        role = Role.MASTER;
        caughtUp = true;
        info = replication;
    }

    /// Like REPLICAOF NO ONE on a replica, followed by FLUSHALL.
    synchronized void promoteMyself() {
        promised++;
        role = Role.MASTER;
        masterId = "";
        keys = 0;
        position = Position.newBuilder()
                .setEpoch(promised)
                .setOffset(position.getOffset() + 1_000)
                .build();
    }

    /// Makes the node a replica without the sentinels, as its own configuration would, or a failover that the sentinels
    /// have forgotten.
    synchronized void becomeStandaloneReplica(FakeNode master) {
        copy(master);
        masterId = master.id();
        info = "role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:" + master.entry.getPort() + "\r\n";
    }

    /// Like a master after a restart from an old snapshot, which refuses its replicas until it is elected.
    synchronized void awaitElection(FakeNode... refused) {
        loadSnapshot(1);
        role = Role.REPLICA;
        masterId = id();
        linkDownMs = 10_000;
        refusedReplicas = Stream.of(refused).map(FakeNode::entry).toList();
    }

    /// From now on, the node gets no link to any master.
    synchronized void failToLink() {
        canLink = false;
    }

    /// Makes the node report that it is the master of an epoch.
    synchronized void claim(long epoch) {
        role = Role.MASTER;
        masterId = "";
        position = position.toBuilder().setEpoch(epoch).build();
    }

    /// Sets `replica-priority` and `replica-announced`.
    synchronized void configure(int replicaPriority, boolean isAnnounced) {
        priority = replicaPriority;
        announced = isAnnounced;
    }

    /// Sets the reply to INFO replication.
    void info(String replication) {
        info = replication;
    }

    /// Makes the node promise the next epoch, but so slowly that the sentinel does not get the reply.
    synchronized void loseNextPromise() {
        losesNextPromise = true;
    }

    /// Sets `replication-mode strict` with one replica.
    ///
    /// @param upToDate the nodes that have all writes whenever this node is the master
    synchronized void replicateStrictly(FakeNode... upToDate) {
        strictReplicas = 1;
        holders = Stream.of(upToDate).map(FakeNode::id).toList();
    }

    /// From now on, the node does not learn of changes of its voters, as in the first moments of a partition.
    synchronized void loseAgreements() {
        losesAgreements = true;
    }

    void hangForClients() {
        hangsForClients = true;
    }

    /// From now on, the node answers neither clients nor requests for a promise.
    void suspend() {
        isSuspended = true;
        hangForClients();
    }

    void resume() {
        isSuspended = false;
        hangsForClients = false;
    }

    /// Runs a task whenever the node is asked for a promise.
    void beforePromise(Runnable task) {
        beforePromise = task;
    }

    /// Makes the node a replica that lost the link to its master this long ago.
    synchronized void linkDownMs(long milliseconds) {
        linkDownMs = milliseconds;
    }

    synchronized void askForLease() {
        var request = LeaseRequest.newBuilder().setFromNs(System.nanoTime());
        var message = StatusReply.newBuilder().setAsksForLease(request).build();
        watchers.forEach(watcher -> watcher.onNext(message));
    }

    @Override
    public void grantLease(LeaseRequest request, StreamObserver<LeaseGranted> replies) {
        leases.add(request);
        reply(replies, LeaseGranted.getDefaultInstance());
    }

    @Override
    public void endLease(EndLeaseRequest request, StreamObserver<LeaseEnded> replies) {
        hasLeaseEnded = true;
        reply(replies, LeaseEnded.getDefaultInstance());
    }

    synchronized long promisedEpoch() {
        return promised;
    }

    synchronized boolean isMaster() {
        return role == Role.MASTER;
    }

    synchronized long epoch() {
        return position.getEpoch();
    }

    synchronized String masterId() {
        return masterId;
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusReply> replies) {
        reply(replies, request.getWithMap() ? status().toBuilder().setMap(map).build() : status());
    }

    @Override
    public StreamObserver<StatusRequest> watch(StreamObserver<StatusReply> replies) {
        ((ServerCallStreamObserver<StatusReply>) replies).setOnCancelHandler(() -> watchers.remove(replies));
        watchers.add(replies);
        return new StreamObserver<>() {
            @Override
            public void onNext(StatusRequest request) {
                if (request.hasLeaseTerms() && !isSuspended) {
                    terms = request.getLeaseTerms();
                }
                synchronized (FakeNode.this) {
                    replies.onNext(status());
                }
            }

            @Override
            public void onError(Throwable gone) {}

            @Override
            public void onCompleted() {
                replies.onCompleted();
            }
        };
    }

    private synchronized StatusReply status() {
        return StatusReply.newBuilder()
                .setNodeId(entry.getId())
                .setRole(role)
                .setPromisedEpoch(promised)
                .setPosition(position)
                .setMasterId(masterId)
                .setHost(entry.getHost())
                .setPort(entry.getPort())
                .setPeerPort(entry.getPeerPort())
                .setCaughtUp(caughtUp)
                .setShardId(shardId)
                .setKeys(keys)
                .setClusterEnabled(isClusterEnabled)
                .setLinkUp(canLink && !masterId.isEmpty() && !masterId.equals(id()))
                .addAllRefusedReplicas(refusedReplicas)
                .setMissedMaster(missedMaster)
                .setLinkDownMs(linkDownMs)
                .setValidityFactor(10)
                .setLeaseMs(terms.getDurationMs())
                .setReplicaPriority(priority)
                .setUnannounced(!announced)
                .setStrictReplicas(strictReplicas)
                .setVotersVersion(votersVersion)
                .build();
    }

    @Override
    public void promise(PromiseRequest request, StreamObserver<PromiseReply> replies) {
        beforePromise.run();
        if (!isSuspended) {
            answerPromise(request, replies);
        }
    }

    private synchronized void answerPromise(PromiseRequest request, StreamObserver<PromiseReply> replies) {
        boolean again =
                request.getEpoch() == promised && request.getCoordinator().equals(coordinator);
        boolean granted = request.getEpoch() > promised || again;
        if (granted) {
            promised = request.getEpoch();
            coordinator = request.getCoordinator();
            role = Role.REPLICA;
        }
        if (losesNextPromise) {
            losesNextPromise = false;
            replies.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
            return;
        }
        reply(
                replies,
                PromiseReply.newBuilder()
                        .setGranted(granted)
                        .setPromisedEpoch(promised)
                        .setPosition(position)
                        .setCaughtUp(caughtUp)
                        .setShardId(shardId)
                        .setNodeId(entry.getId())
                        .setIncarnation(incarnation)
                        .setMasterSilenceMs(linkDownMs)
                        .setKeys(keys)
                        .setReplicaPriority(priority)
                        .build());
    }

    @Override
    public synchronized void lead(LeadRequest request, StreamObserver<LeadReply> replies) {
        boolean isPromoted = request.getEpoch() == promised
                && request.getCoordinator().equals(coordinator)
                && request.getIncarnation() == incarnation
                && request.getPosition().equals(position);
        if (isPromoted) {
            role = Role.MASTER;
            terms = request.getLeaseTerms();
            appointments.add(terms);
            masterId = "";
            caughtUp = true;
            missedMaster = false;
            position = Position.newBuilder()
                    .setEpoch(promised)
                    .setOffset(position.getOffset() + 8)
                    .build();
        }
        reply(
                replies,
                LeadReply.newBuilder()
                        .setPromoted(isPromoted)
                        .setPosition(position)
                        .build());
    }

    @Override
    public synchronized void follow(FollowRequest request, StreamObserver<FollowReply> replies) {
        boolean following = request.getEpoch() >= promised;
        if (following) {
            promised = request.getEpoch();
            role = Role.REPLICA;
            masterId = request.getMasterId();
            caughtUp = true;
            missedMaster = false;
        }
        reply(replies, FollowReply.newBuilder().setFollowing(following).build());
    }

    @Override
    public synchronized void pause(PauseRequest request, StreamObserver<PauseReply> replies) {
        reply(
                replies,
                PauseReply.newBuilder()
                        .setPaused(role == Role.MASTER)
                        .setPosition(position)
                        .build());
    }

    @Override
    public synchronized void agree(AgreeRequest request, StreamObserver<AgreeReply> replies) {
        if (losesAgreements) {
            replies.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
            return;
        }
        votersVersion = request.getVotersVersion();
        reply(
                replies,
                AgreeReply.newBuilder()
                        .setStrictReplicas(strictReplicas)
                        .setEpoch(role == Role.MASTER ? position.getEpoch() : 0)
                        .setVotersVersion(votersVersion)
                        .addAllHolders(holders)
                        .build());
    }

    private static <T> void reply(StreamObserver<T> replies, T reply) {
        replies.onNext(reply);
        replies.onCompleted();
    }

    /// Like `kill -9`: the port and all connections are closed at once.
    void kill() {
        if (port != null) {
            port.close();
        }
    }

    @Override
    public void close() {
        kill();
    }
}
