package io.redpoll.sentinel.raft;

import io.redpoll.platform.file.PrivateFiles;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.peer.PeerServices;
import io.redpoll.sentinel.state.StateLimits;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.Preconditions;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/// A running Ratis server with its log, under one Raft id. A sentinel that moves to another group starts a new one.
final class RaftInstance implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(RaftInstance.class.getName());

    /// How long the leader waits for a reply of a new member before it abandons the change of members. Ratis's default
    /// leaves 3 s for the first reply, which a process that has just started on a busy machine misses.
    private static final TimeDuration NEW_MEMBER_REPLY_TIMEOUT = TimeDuration.valueOf(15, TimeUnit.SECONDS);

    private static final SizeInBytes UNLIMITED_SIZE = SizeInBytes.valueOf(Integer.MAX_VALUE);

    private static final TimeDuration SOLE_MEMBER_ELECTION_TIMEOUT_MAX =
            TimeDuration.valueOf(20, TimeUnit.MILLISECONDS);

    final String id;

    /// Whom to ask as long as the log names no members.
    final List<Peer> initialPeers;

    final RaftTransport transport;
    final ControlMachine stateMachine = new ControlMachine(this::leaveGroup);
    final RaftServer server;
    final GroupClient client;

    private final DivisionInfo divisionInfo;
    private final PeerServices offeredPeerServices;
    private final CompletableFuture<@Nullable Void> serverStarted = new CompletableFuture<>();

    /// @param initialPeers the founders of the group if `self` is among them. Any other sentinel gets the members
    ///     from the group, and does not vote before that
    /// @param hasRunBefore whether this member has run before. It then starts only with its files, because a
    ///     member that has forgotten its votes and entries must not keep its id
    RaftInstance(
            Path directory,
            Peer self,
            List<Peer> initialPeers,
            boolean hasRunBefore,
            PeerServer peerServer,
            RaftTransport transport,
            RaftTiming timing,
            StateListener listener)
            throws IOException {
        this.id = self.id();
        this.initialPeers = List.copyOf(initialPeers);
        this.transport = transport;
        RaftIds.PROCESS_WIDE.addUnchecked(id);
        PrivateFiles.createDirectories(directory);
        stateMachine.addListener(listener);
        stateMachine.addListener(new PrivateLog(new RaftDirectory(directory).groupDirectory()));
        var foundingMembers = initialPeers.contains(self) ? initialPeers : List.<Peer>of();
        var properties = buildRaftProperties(timing, !hasRunBefore && foundingMembers.size() == 1);
        RaftServerConfigKeys.setStorageDir(properties, storageDirectories(directory, hasRunBefore));
        var parameters = RaftTransportType.configureServer(transport, properties);
        server = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(id))
                .setGroup(raftGroupOf(foundingMembers))
                .setProperties(properties)
                .setParameters(parameters)
                .setStateMachine(stateMachine)
                .setOption(hasRunBefore ? StartupOption.RECOVER : StartupOption.FORMAT)
                .build();
        start(server, directory);
        var division = server.getDivision(RaftIds.GROUP_ID);
        divisionInfo = division.getInfo();
        stateMachine.setNextIndexAtStart(division.getRaftLog().getNextIndex());
        var localService = new RaftService(server, stateMachine::state, transport::withCurrentAddress);
        transport.setLocalService(localService);
        offeredPeerServices = peerServer.offerServices(localService);
        serverStarted.complete(null);
        client = new GroupClient(transport);
    }

    private static RaftGroup raftGroupOf(List<Peer> peers) {
        return RaftGroup.valueOf(
                RaftIds.GROUP_ID, peers.stream().map(Peer::toRaftPeer).toList());
    }

    /// If Ratis has one directory and cannot list it, for instance without a free file descriptor, it deletes the log
    /// and starts anew. With a second directory, which never exists, it fails instead.
    private static List<File> storageDirectories(Path directory, boolean hasRunBefore) {
        return hasRunBefore
                ? List.of(directory.toFile(), directory.resolve("absent").toFile())
                : List.of(directory.toFile());
    }

    private static void start(RaftServer server, Path directory) throws IOException {
        try {
            server.start();
        } catch (IOException | RuntimeException failed) {
            server.close();
            var reason = "Cannot use the Raft log in " + directory + ": " + PeerErrors.describe(failed);
            throw isRatisAssertionFailure(failed)
                    ? new DamagedLogException(reason, failed)
                    : new IOException(reason, failed);
        }
    }

    /// Whether an assertion of Ratis has failed, rather than the disk.
    private static boolean isRatisAssertionFailure(Throwable failure) {
        var cause = failure.getCause();
        if (cause != null) {
            return isRatisAssertionFailure(cause);
        }
        var stackFrames = failure.getStackTrace();
        return stackFrames.length > 0 && stackFrames[0].getClassName().equals(Preconditions.class.getName());
    }

    /// @param isSoleFounder whether this member founds a group of one, in which no other member can become the
    ///     leader
    private static RaftProperties buildRaftProperties(RaftTiming timing, boolean isSoleFounder) {
        var properties = new RaftProperties();
        var electionTimeoutMin = TimeDuration.valueOf(timing.electionTimeoutMsMin(), TimeUnit.MILLISECONDS);
        var electionTimeoutMax = TimeDuration.valueOf(timing.electionTimeoutMsMax(), TimeUnit.MILLISECONDS);
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, electionTimeoutMin);
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, electionTimeoutMax);
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                properties, isSoleFounder ? TimeDuration.ONE_MILLISECOND : electionTimeoutMin);
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                properties, isSoleFounder ? SOLE_MEMBER_ELECTION_TIMEOUT_MAX : electionTimeoutMax);
        // By default, a leader that has lost its majority is no candidate for 10 s, although it may have the only
        // complete log.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, electionTimeoutMax);
        RaftServerConfigKeys.Rpc.setRequestTimeout(properties, electionTimeoutMax);
        // A group of one may accept two members at once.
        RaftServerConfigKeys.LeaderElection.setMemberMajorityAdd(properties, true);
        RaftServerConfigKeys.setStagingTimeout(properties, NEW_MEMBER_REPLY_TIMEOUT);
        RaftServerConfigKeys.Rpc.setSleepTime(properties, TimeDuration.valueOf(50, TimeUnit.MILLISECONDS));
        // Otherwise Ratis would stop its server, but not the process, after the process was suspended for a minute.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(36_500, TimeUnit.DAYS));
        // By default, each concurrent request starts a thread. The thread only appends the entry to a queue.
        RaftServerConfigKeys.ThreadPool.setClientSize(properties, 1);
        // Entries stay on the heap if the followers answer but do not take them. The default is 64 MB.
        long uncommittedBytesMax = Math.max(2 << 20, StateLimits.PROCESS_WIDE.heapBudgetBytes() / 8);
        RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf(uncommittedBytesMax));
        // The state is a few kilobytes and changes a few times a day.
        // On the heap, a segment of small entries takes ten times its size.
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("256KB"));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("64KB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("1MB"));
        // Closing the log during an eviction is a deadlock (RATIS-2719). LogCompaction keeps the log small instead.
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, Integer.MAX_VALUE);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, UNLIMITED_SIZE);
        // A thread that waits for room in the queue holds the log's lock, which the queue's thread needs if it fails.
        // Only admitted entries get there.
        RaftServerConfigKeys.Log.setQueueElementLimit(properties, Integer.MAX_VALUE);
        RaftServerConfigKeys.Log.setQueueByteLimit(properties, UNLIMITED_SIZE);
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, RaftMessages.ENTRY_SIZE_MAX);
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        // Followers can make the leader load all segments that it still has.
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, 1_000);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, true);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
        return properties;
    }

    /// The latest term that this member has seen, even if it could not save it. Also valid after [#close()].
    long term() {
        return divisionInfo.getCurrentTerm();
    }

    boolean isCandidate() {
        return divisionInfo.isCandidate();
    }

    /// Stops this member. This runs on another thread, because Ratis waits for the caller's thread while it closes, and
    /// only after the start is complete.
    private void leaveGroup() {
        var _ = serverStarted.thenRunAsync(
                () -> {
                    try {
                        stopServer();
                    } catch (IOException e) {
                        LOG.log(Level.WARNING, "Cannot leave the Raft group: {0}", PeerErrors.describe(e));
                    }
                },
                Thread::startVirtualThread);
    }

    /// Synchronized because Ratis returns at once from a second call, while the first one still writes files.
    private synchronized void stopServer() throws IOException {
        server.close();
    }

    @Override
    public void close() throws IOException {
        offeredPeerServices.close();
        client.close();
        stopServer();
    }
}
