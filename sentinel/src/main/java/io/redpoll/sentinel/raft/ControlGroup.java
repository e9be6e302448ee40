package io.redpoll.sentinel.raft;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Channel;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.Unmonitor;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import io.redpoll.sentinel.state.UnknownChangeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/// The Raft group of the sentinels, as one of its members: the common state, and a way to change it.
///
/// This object and its listeners stay when the sentinel [moves][#runGroupSwitch] to another group. Before the start,
/// the state is empty and there is no leader. Safe for use by any thread. The class is long because it is the only way
/// to the Raft server, which a move replaces at any time.
public final class ControlGroup implements AutoCloseable {

    /// The timeout for transferring the leadership.
    private static final long LEADER_TRANSFER_TIMEOUT_MS = 3_000;

    /// How often a leader that hands over checks whether the others still run. They may be stopping, too.
    private static final long TRANSFER_ATTEMPT_TIMEOUT_MS = 250;

    /// How long to wait until this member has applied an entry that the group has committed.
    private static final long APPLY_WAIT_MS_MAX = 10_000;

    private static final long LEADERLESS_APPLY_WAIT_MS_MAX = 1_000;

    private static final int MAP_COPIES_BYTES_MAX =
            (int) Math.min(1 << 30, StateLimits.PROCESS_WIDE.heapBudgetBytes() / 4);

    /// The heap for the copies of a map in a reply, for each byte of it.
    private static final int HEAP_BYTES_PER_MAP_BYTE = 8;

    /// Each change of the group leaves about 1 KB in the heap, because Ratis never forgets a Raft id. A forged
    /// hello message can cause such a change.
    private static final Semaphore PROCESS_GROUP_CHANGE_PERMITS =
            new Semaphore((int) (StateLimits.PROCESS_WIDE.heapBudgetBytes() / (16 << 10)));

    public static final String TOO_MANY_CHANGES_ERROR =
            "this sentinel has changed its group too often, and must be restarted to do it again";

    private final RaftDirectory directory;
    private final PeerServer peerServer;
    private final Function<HostAndPort, Channel> channelFactory;
    private final RaftTiming timing;
    private final ShownState publishedState = new ShownState();

    /// Commits hold the read lock and a move holds the write lock, so that no change goes to a group that this sentinel
    /// is leaving.
    private final ReentrantReadWriteLock groupSwitchLock = new ReentrantReadWriteLock();

    /// A removal keeps threads and calls for up to 30 s, also after its caller has left.
    private final ReentrantLock memberRemovalLock = new ReentrantLock();

    /// One permit for each byte of heap that the replies to proposals take. Each has the whole map.
    private final Semaphore mapCopyBytePermits = new Semaphore(MAP_COPIES_BYTES_MAX, true);

    /// One permit for each change of the group that is still allowed.
    private final Semaphore groupChangePermits;

    private volatile HostAndPort selfAddress;

    /// Null before the start, and for a moment during a move.
    private volatile @Nullable RaftInstance raftInstance;

    /// The members while this one is [suspended][#suspend()]; null otherwise.
    private volatile @Nullable List<Peer> membersWhileSuspended;

    /// Whether [#state()] is still that from before the last suspension.
    private volatile boolean isStateStale;

    /// Whether this member has dropped its log, and no move has been completed since.
    private volatile boolean isBetweenGroups;

    private final CountDownLatch closedLatch = new CountDownLatch(1);
    private final Thread logRecoveryThread;

    /// @param peerServer the server on which the group offers its service
    /// @param channelFactory returns the channel to another sentinel
    public ControlGroup(
            Path directory,
            HostAndPort selfAddress,
            PeerServer peerServer,
            Function<HostAndPort, Channel> channelFactory,
            RaftTiming timing) {
        this(directory, selfAddress, peerServer, channelFactory, timing, PROCESS_GROUP_CHANGE_PERMITS);
    }

    ControlGroup(
            Path directory,
            HostAndPort selfAddress,
            PeerServer peerServer,
            Function<HostAndPort, Channel> channelFactory,
            RaftTiming timing,
            Semaphore groupChangePermits) {
        this.groupChangePermits = groupChangePermits;
        this.directory = new RaftDirectory(directory);
        this.selfAddress = selfAddress;
        this.peerServer = peerServer;
        this.channelFactory = channelFactory;
        this.timing = timing;
        this.logRecoveryThread = Thread.ofVirtual()
                .name("log recovery")
                .unstarted(() -> new LogRecovery(this, directory).repeatUntilClosed(this));
    }

    /// Starts this member with the data in its directory. Without data, it founds the group or waits to be added.
    ///
    /// @param founderAddresses the first members of the group, this one included; the same on every sentinel
    /// @param existingMembers the members of a group that this sentinel must enter; empty if it is a founder or
    ///     has data
    /// @throws IOException also if there are too many members, or this process has met too many
    public synchronized void start(List<HostAndPort> founderAddresses, List<Peer> existingMembers) throws IOException {
        var initialMembers = existingMembers.isEmpty() ? Peer.founders(founderAddresses) : existingMembers;
        if (directory.hasData()) {
            RaftIds.PROCESS_WIDE.addAllWithinHeapLimit(initialMembers);
            startInstance(directory.peerId(), initialMembers, /* hasRunBefore= */ true);
        } else {
            var raftId = existingMembers.isEmpty()
                    ? Peer.founder(selfAddress).id()
                    : uniqueRaftId(Peer.founder(selfAddress).id());
            RaftMessages.checkMemberCount(initialMembers.size());
            RaftIds.PROCESS_WIDE.addAllWithinHeapLimit(initialMembers);
            RaftIds.PROCESS_WIDE.addWithinHeapLimit(raftId);
            createMember(raftId, initialMembers);
        }
        existingMembers.forEach(this::updatePeerAddress);
    }

    /// Drops all data, and founds a group of one.
    public synchronized void startAlone(String sentinelId) throws IOException {
        stopAndDeleteRaftData();
        var raftId = uniqueRaftId(sentinelId);
        createMember(raftId, List.of(new Peer(raftId, selfAddress)));
    }

    /// Drops all data, and waits to be added to another group.
    public synchronized void startAsNonMember(String sentinelId, List<Peer> existingMembers) throws IOException {
        stopAndDeleteRaftData();
        createMember(uniqueRaftId(sentinelId), existingMembers);
    }

    private static String uniqueRaftId(String prefix) {
        return prefix + "_" + UUID.randomUUID().toString().substring(0, 8);
    }

    private synchronized void stopAndDeleteRaftData() throws IOException {
        requireOpen();
        var previousInstance = raftInstance;
        if (previousInstance != null) {
            publishedState.freezeVisibleState();
            isBetweenGroups = true;
            raftInstance = null;
            previousInstance.close();
        }
        directory.delete();
    }

    private synchronized void createMember(String raftId, List<Peer> initialMembers) throws IOException {
        requireOpen();
        directory.create(raftId);
        startInstance(raftId, initialMembers, /* hasRunBefore= */ false);
    }

    private synchronized void startInstance(String raftId, List<Peer> initialMembers, boolean hasRunBefore)
            throws IOException {
        requireOpen();
        var ownPeer = new Peer(raftId, selfAddress);
        var transport = new RaftTransport(channelFactory, timing.electionTimeoutMsMax());
        transport.updateAddress(ownPeer);
        raftInstance = new RaftInstance(
                directory.path(),
                ownPeer,
                initialMembers,
                hasRunBefore,
                peerServer,
                transport,
                timing,
                publishedState.listenerForNewLog());
        membersWhileSuspended = null;
        if (logRecoveryThread.getState() == Thread.State.NEW) {
            logRecoveryThread.start();
            Thread.ofVirtual().name("log compaction").start(() -> new LogCompaction(this).repeatUntilClosed(this));
            Thread.ofVirtual().name("log watchdog").start(() -> new SlowLogWatchdog(this).repeatUntilClosed(this));
        }
    }

    /// Why the log could not be written; null if it could, or if this member is suspended.
    @Nullable
    Throwable logFailure() {
        var runningInstance = raftInstance;
        return runningInstance == null || membersWhileSuspended != null
                ? null
                : runningInstance.stateMachine.logFailure();
    }

    /// Whether this member is a candidate, but has not asked for a vote for `silenceMs`. That is also true for a
    /// moment when an election begins.
    boolean isStalledCandidate(long silenceMs) {
        var runningInstance = raftInstance;
        return runningInstance != null
                && runningInstance.isCandidate()
                && System.nanoTime() - runningInstance.transport.lastVoteRequestAtNs()
                        > TimeUnit.MILLISECONDS.toNanos(silenceMs);
    }

    /// Whether Ratis keeps much heap that only a restart of this member frees.
    boolean needsRestartToFreeHeap() {
        var runningInstance = raftInstance;
        return runningInstance != null
                && runningInstance.stateMachine.retainedHeapBytes() > StateLimits.PROCESS_WIDE.heapBudgetBytes() / 4;
    }

    /// Stops this member, which stays in the group. [#state()] stays as it is until the next
    /// [move][#runGroupSwitch].
    synchronized void suspend() throws IOException {
        var runningInstance = raftInstance;
        if (runningInstance != null && !isSelfRemoved() && membersWhileSuspended == null) {
            membersWhileSuspended = configuredPeers();
            isStateStale = true;
            publishedState.freezeVisibleState();
            runningInstance.close();
        }
    }

    boolean isStateStale() {
        return isStateStale;
    }

    /// Starts this member again if it is suspended.
    synchronized void resume() throws IOException {
        var previousInstance = raftInstance;
        var members = membersWhileSuspended;
        if (previousInstance != null && members != null) {
            directory.rewriteVoteFileIfEmpty(previousInstance.term());
            directory.restoreSnapshotDirectory();
            startInstance(previousInstance.id, previousInstance.initialPeers, /* hasRunBefore= */ true);
            members.forEach(this::updatePeerAddress);
        }
    }

    /// Work that repeats must end then, because it keeps the whole sentinel in the heap.
    public boolean isClosed() {
        return closedLatch.getCount() == 0;
    }

    boolean awaitClosed(long timeoutMs) throws InterruptedException {
        return closedLatch.await(timeoutMs, TimeUnit.MILLISECONDS);
    }

    private synchronized void requireOpen() throws IOException {
        if (isClosed()) {
            throw new IOException("this sentinel is shutting down");
        }
    }

    /// Steps that take this sentinel to another group.
    @FunctionalInterface
    public interface Move {
        /// Returns when this sentinel has [caught up][ControlGroup#catchUpWithLeader()] with its group.
        void run() throws IOException, InterruptedException;
    }

    /// Runs a [move][#runGroupSwitch] in which this sentinel takes a new Raft id.
    ///
    /// @throws IOException also if there have been too many; this sentinel then stays in its group
    public void switchGroupWithNewId(Move groupSwitch) throws IOException, InterruptedException {
        if (!tryAcquireGroupChangePermit()) {
            throw new IOException(TOO_MANY_CHANGES_ERROR);
        }
        var previousInstance = raftInstance;
        try {
            runGroupSwitch(groupSwitch);
        } finally {
            if (previousInstance != null && raftInstance == previousInstance) {
                groupChangePermits.release();
            }
        }
    }

    /// Whether a move is in progress, or has failed after dropping the log. [#state()] stays as it was until another
    /// move is complete.
    public boolean isBetweenGroups() {
        return isBetweenGroups;
    }

    /// Called before this process takes a new Raft id; returns false if it has taken too many.
    public boolean tryAcquireGroupChangePermit() {
        return groupChangePermits.tryAcquire();
    }

    /// Runs a move. Until it is complete, [#state()] stays as it was, and commits of other threads wait.
    public void runGroupSwitch(Move groupSwitch) throws IOException, InterruptedException {
        groupSwitchLock.writeLock().lockInterruptibly();
        try {
            groupSwitch.run();
            publishedState.unfreezeAndNotify();
            isStateStale = false;
            isBetweenGroups = false;
        } finally {
            groupSwitchLock.writeLock().unlock();
        }
    }

    public RaftDirectory directory() {
        return directory;
    }

    public boolean isStarted() {
        return raftInstance != null;
    }

    private RaftInstance requireInstance() throws IOException {
        var runningInstance = raftInstance;
        if (runningInstance == null) {
            throw new IOException("this sentinel has not found its group yet");
        }
        return runningInstance;
    }

    RaftServer.Division division() throws IOException {
        return requireInstance().server.getDivision(RaftIds.GROUP_ID);
    }

    private boolean isStopped() {
        var runningInstance = raftInstance;
        return runningInstance == null
                || runningInstance.server.getLifeCycleState().isClosingOrClosed();
    }

    /// Whether this sentinel is not a member of the group.
    public boolean isSelfMissingFromRaftConfig() {
        return configuredPeers().stream()
                .noneMatch(peer -> peer.id().equals(selfAsPeer().id()));
    }

    /// Whether the members are changing, so that a decision still needs a majority of the former members, too (joint
    /// consensus).
    ///
    /// @throws IOException if this member is closing
    public boolean isChangingMembers() throws IOException {
        return !division().getRaftConf().getPreviousPeers().isEmpty();
    }

    /// Whether this sentinel was removed from the group. A removed member finds this out after an election timeout.
    public boolean isSelfRemoved() {
        // A suspension begins before the member stops, and ends after it has started again.
        boolean wasSuspended = membersWhileSuspended != null;
        return (isStopped() || isSelfMissingFromRaftConfig()) && !wasSuspended && membersWhileSuspended == null;
    }

    /// Asks a group to change its members. This sentinel need not be one of them yet.
    ///
    /// @throws IOException if the group did not agree, for instance because it has other members by now
    public void changeMembers(List<Peer> existingMembers, List<Peer> newMembers) throws IOException {
        requireInstance().client.changeMembers(existingMembers, newMembers);
    }

    /// Removes a peer that has lost its data from a group. Call this before another peer starts at the same
    /// address. Groups that were created by earlier versions identify their members by address, and would otherwise
    /// mistake the new peer for the old one, including its votes.
    ///
    /// @throws IOException if the group did not agree, for instance because it has no majority
    public static void removeFormerPeer(
            List<Peer> existingMembers, Predicate<Peer> isFormerPeer, Function<HostAndPort, Channel> channelFactory)
            throws IOException {
        var remainingMembers =
                existingMembers.stream().filter(isFormerPeer.negate()).toList();
        if (remainingMembers.size() == existingMembers.size()) {
            return;
        }
        try (var client =
                new GroupClient(new RaftTransport(channelFactory, RaftTiming.DEFAULT.electionTimeoutMsMax()))) {
            client.changeMembers(existingMembers, remainingMembers);
        }
    }

    /// Removes all members except `addressesToKeep`, which must include this sentinel. This sentinel first tries
    /// to become the leader, because removing the current leader would cause an election.
    ///
    /// @throws IOException if some of the kept members are not in the group, if the group did not agree, or if
    ///     another call is in progress
    public void keepOnlyMembers(List<HostAndPort> addressesToKeep) throws IOException {
        if (!memberRemovalLock.tryLock()) {
            throw new IOException("another removal of members is in progress");
        }
        try {
            removeAllBut(addressesToKeep);
        } finally {
            memberRemovalLock.unlock();
        }
    }

    private void removeAllBut(List<HostAndPort> addressesToKeep) throws IOException {
        var existingMembers = lastKnownPeers();
        var newMembers = existingMembers.stream()
                .filter(peer -> addressesToKeep.contains(peer.address()))
                .toList();
        if (newMembers.size() != addressesToKeep.size() || !newMembers.contains(selfAsPeer())) {
            throw new IOException("the group is "
                    + existingMembers.stream().map(Peer::address).toList() + ", not all of " + addressesToKeep
                    + " are members");
        }
        if (newMembers.size() == existingMembers.size()) {
            return;
        }
        var client = requireInstance().client;
        var leader = leaderAsPeer();
        try {
            if (leader.isPresent()) {
                client.transferLeadership(leader.get(), selfAsPeer(), LEADER_TRANSFER_TIMEOUT_MS);
            }
        } catch (IOException electionFollows) {
            // Not fatal: the members elect a new leader after the present one was removed.
        }
        client.changeMembers(existingMembers, newMembers);
    }

    /// Adds a listener for entries that are applied from now on.
    public void addListener(StateListener listener) {
        publishedState.addListener(listener);
    }

    /// The state, as far as this sentinel has applied the group's log.
    public ControlState state() {
        return publishedState.state();
    }

    public HostAndPort selfAddress() {
        return selfAddress;
    }

    /// This sentinel as a member; its id is empty before the start.
    public Peer selfAsPeer() {
        var runningInstance = raftInstance;
        return new Peer(runningInstance == null ? "" : runningInstance.id, selfAddress);
    }

    /// Changes the address at which the others reach this sentinel.
    public void setSelfAddress(HostAndPort address) {
        selfAddress = address;
        updatePeerAddress(selfAsPeer());
    }

    public List<HostAndPort> memberAddresses() {
        return lastKnownPeers().stream().map(Peer::address).toList();
    }

    /// The members of the group; empty if this sentinel has never taken part in one, or has stopped.
    public List<Peer> establishedPeers() {
        try {
            boolean hasEntries =
                    membersWhileSuspended != null || division().getRaftLog().getNextIndex() > 0;
            return hasEntries ? configuredPeers() : List.of();
        } catch (IOException | IllegalStateException closing) {
            return List.of();
        }
    }

    /// The last known members, also after this sentinel was removed. Unlike [#establishedPeers()], they include
    /// those of a group that it has only begun to found or to enter.
    public List<Peer> lastKnownPeers() {
        var configuredMembers = configuredPeers();
        var runningInstance = raftInstance;
        return configuredMembers.isEmpty() && runningInstance != null
                ? runningInstance.initialPeers
                : configuredMembers;
    }

    /// The members, ordered by address.
    private List<Peer> configuredPeers() {
        var suspendedMembers = membersWhileSuspended;
        if (suspendedMembers != null) {
            return suspendedMembers;
        }
        try {
            return division().getRaftConf().getCurrentPeers().stream()
                    .map(Peer::of)
                    .map(requireInstance().transport::withCurrentAddress)
                    .sorted(Comparator.comparing(peer -> peer.address().toString()))
                    .toList();
        } catch (IOException closing) {
            return List.of();
        }
    }

    /// Records the present address of a member, which may differ from the one that it had when it entered the group.
    public void updatePeerAddress(Peer member) {
        var runningInstance = raftInstance;
        if (runningInstance != null && member.isValid()) {
            runningInstance.transport.pruneUpdatedAddresses(this::lastKnownPeers);
            runningInstance.transport.updateAddress(member);
        }
    }

    /// Whether this sentinel is the group's leader, and has applied everything that its predecessors have committed.
    public boolean isLeader() {
        try {
            var divisionInfo = division().getInfo();
            return divisionInfo.isLeader() && divisionInfo.isLeaderReady() && !isStateStale;
        } catch (IOException closing) {
            return false;
        }
    }

    /// The group's leader, if this sentinel knows it.
    public Optional<HostAndPort> leaderAddress() {
        return leaderAsPeer().map(Peer::address);
    }

    public Optional<Peer> leaderAsPeer() {
        if (isStopped()) {
            return Optional.empty(); // after leaving a group, the last leader is still stored
        }
        try {
            var raftId = String.valueOf(division().getInfo().getLeaderId());
            return configuredPeers().stream()
                    .filter(peer -> peer.id().equals(raftId))
                    .findFirst();
        } catch (IOException closing) {
            return Optional.empty();
        }
    }

    /// Starts an election at once, with the member as the candidate that has the newest log. This is safe even if the
    /// leader is running. It does nothing if another member leads by now.
    ///
    /// @return the candidate; empty if the other members are no majority
    /// @throws IOException if the candidate does not answer, or if this member is closing
    public Optional<HostAndPort> startElection(HostAndPort leader) throws IOException {
        return startElection(leader, _ -> true);
    }

    /// Like [#startElection(HostAndPort)], as if only the suitable members answered.
    public Optional<HostAndPort> startElection(HostAndPort leader, Predicate<HostAndPort> isSuitableSuccessor)
            throws IOException {
        var formerLeader = configuredPeers().stream()
                .filter(peer -> peer.address().equals(leader))
                .findFirst();
        if (formerLeader.isEmpty()) {
            return Optional.empty();
        }
        var leaderReplacement = leaderReplacementFor(formerLeader.get(), isSuitableSuccessor);
        var successor = leaderReplacement.findSuccessor();
        if (successor.isPresent()) {
            leaderReplacement.startElection(successor.get());
        }
        return successor.map(candidate -> candidate.peer().address());
    }

    /// Makes another member the leader instead of this one, and waits some seconds for that.
    ///
    /// @return the new leader; empty if there is none in time, or if the other members are no majority
    /// @throws IOException if this member is closing
    public Optional<HostAndPort> handOverLeadership() throws IOException {
        long startedAtNs = System.nanoTime();
        var ownPeer = selfAsPeer();
        while (true) {
            var leader = leaderAsPeer();
            if (leader.isPresent() && !leader.get().id().equals(ownPeer.id())) {
                return leader.map(Peer::address);
            }
            var successor = leaderReplacementFor(ownPeer, _ -> true).findSuccessor();
            if (successor.isEmpty()
                    || System.nanoTime() - startedAtNs > TimeUnit.MILLISECONDS.toNanos(LEADER_TRANSFER_TIMEOUT_MS)) {
                return Optional.empty();
            }
            try {
                requireInstance()
                        .client
                        .transferLeadership(ownPeer, successor.get().peer(), TRANSFER_ATTEMPT_TIMEOUT_MS);
            } catch (IOException transferFailure) {
                RaftTransport.pause(TRANSFER_ATTEMPT_TIMEOUT_MS / 5);
            }
        }
    }

    private LeaderReplacement leaderReplacementFor(Peer leader, Predicate<HostAndPort> isSuitableSuccessor)
            throws IOException {
        return new LeaderReplacement(
                requireInstance().transport, selfAsPeer(), configuredPeers(), leader, isSuitableSuccessor);
    }

    public RaftTiming timing() {
        return timing;
    }

    public long term() {
        try {
            return division().getInfo().getCurrentTerm();
        } catch (IOException closing) {
            return 0;
        }
    }

    /// Like [#commit(ControlEntry.Builder)], and waits some seconds until this sentinel has applied the change, too.
    public ControlOutcome commitAndAwaitApplied(ControlEntry.Builder entry) throws IOException {
        return commit(entry, this::awaitApplied);
    }

    /// Waits until this sentinel has applied everything that the group has committed so far.
    ///
    /// @throws IOException if the group did not answer, or if this sentinel is still behind
    public void catchUpWithLeader() throws IOException {
        catchUpByCommitting(GroupClient.noOpEntry());
    }

    /// Like [#catchUpWithLeader()], but counts against the rate limit of clients instead of that of failovers and
    /// leases.
    public void catchUpAtClientPriority() throws IOException {
        catchUpByCommitting(
                ControlEntry.newBuilder().setUnmonitor(Unmonitor.getDefaultInstance())); // no master has an empty name
    }

    private void catchUpByCommitting(ControlEntry.Builder noOpEntry) throws IOException {
        commit(noOpEntry, index -> {
            awaitApplied(index);
            if (!isApplied(index)) {
                throw new IOException("this sentinel has not got the group's log yet");
            }
        });
    }

    /// Commits a change in a group of which this sentinel is not a member. Its other members are strangers, so
    /// one is asked only if it is named as the new leader.
    ///
    /// @throws IOException if the group did not answer, or has refused the change
    public void commitInOtherGroup(Peer leader, ControlEntry.Builder entry) throws IOException {
        try (var client = new GroupClient(new RaftTransport(channelFactory, timing.electionTimeoutMsMax()))) {
            var outcome = parseOutcome(client.submit(List.of(leader), entry).getMessage());
            if (!outcome.getAccepted()) {
                throw new IOException(outcome.getReason());
            }
        }
    }

    /// Commits a change, through the group's leader.
    ///
    /// @return whether the change was accepted or refused, and the new map
    /// @throws IOException if the group did not answer: the change may or may not have been made
    public ControlOutcome commit(ControlEntry.Builder entry) throws IOException {
        return commit(entry, _ -> {});
    }

    @FunctionalInterface
    private interface AfterCommit {
        void onCommit(long logIndex) throws IOException;
    }

    private ControlOutcome commit(ControlEntry.Builder entry, AfterCommit afterCommit) throws IOException {
        entry.setProposedAtMs(System.currentTimeMillis());
        try {
            ControlState.requireSupported(entry.build());
        } catch (UnknownChangeException unknownChange) {
            return ControlOutcome.newBuilder()
                    .setReason(unknownChange.getMessage() + ". Update all sentinels first")
                    .build();
        }
        int reservedBytes = entry.hasProposal() ? reserveHeapForMapCopy() : 0;
        groupSwitchLock.readLock().lock();
        try {
            var reply = requireInstance().client.submit(lastKnownPeers(), entry);
            afterCommit.onCommit(reply.getLogIndex());
            return parseOutcome(reply.getMessage());
        } finally {
            groupSwitchLock.readLock().unlock();
            mapCopyBytePermits.release(reservedBytes);
        }
    }

    /// Returns the number of permits.
    private int reserveHeapForMapCopy() throws IOException {
        // An earlier proposal may enlarge the map, so a small one counts as larger.
        int reservedBytes = Math.clamp(
                (long) HEAP_BYTES_PER_MAP_BYTE * state().map().getSerializedSize(),
                MAP_COPIES_BYTES_MAX / 16,
                MAP_COPIES_BYTES_MAX);
        try {
            if (!mapCopyBytePermits.tryAcquire(
                    reservedBytes, RaftMessages.REQUEST_TIMEOUT_MS_MAX, TimeUnit.MILLISECONDS)) {
                throw new IOException("too many changes of the cluster are in progress");
            }
            return reservedBytes;
        } catch (InterruptedException closing) {
            throw RaftTransport.shutdownException();
        }
    }

    private static ControlOutcome parseOutcome(Message message) throws InvalidProtocolBufferException {
        var content = message.getContent().asReadOnlyByteBuffer();
        long heapBytes = StateLimits.estimateParsedBytes(ControlOutcome.getDescriptor(), content.duplicate());
        if (heapBytes > StateLimits.PROCESS_WIDE.parsedHeapBytesMax()) {
            throw new InvalidProtocolBufferException("the leader's reply is malformed, or too large for the heap");
        }
        return ControlOutcome.parseFrom(content);
    }

    private void awaitApplied(long logIndex) throws IOException {
        long startedAtNs = System.nanoTime();
        while (!isApplied(logIndex)) {
            long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedAtNs);
            if (waitedMs > (leaderAddress().isPresent() ? APPLY_WAIT_MS_MAX : LEADERLESS_APPLY_WAIT_MS_MAX)) {
                return;
            }
            RaftTransport.pause(1 + waitedMs / 10);
        }
    }

    private boolean isApplied(long logIndex) throws IOException {
        var lastApplied = requireInstance().stateMachine.getLastAppliedTermIndex();
        return lastApplied != null && lastApplied.getIndex() >= logIndex;
    }

    @Override
    public synchronized void close() throws IOException {
        closedLatch.countDown();
        var runningInstance = raftInstance;
        if (runningInstance != null) {
            runningInstance.close();
        }
    }
}
