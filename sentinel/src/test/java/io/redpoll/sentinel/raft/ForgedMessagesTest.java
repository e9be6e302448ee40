package io.redpoll.sentinel.raft;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Raft messages that no sentinel sends, to a member whose leader does not run.
class ForgedMessagesTest {
    private static final ByteString CLIENT = ClientId.randomId().toByteString();

    private final HostAndPort self = new HostAndPort("127.0.0.1", Ports.take());
    private final HostAndPort leader = new HostAndPort("127.0.0.1", 1);
    private TestMember member;
    private RaftTransport forger;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        member = new TestMember(directory, self, List.of(self, leader));
        forger = new RaftTransport(member::channel, 30_000);
        forger.updateAddress(Peer.founder(self));
    }

    @AfterEach
    void stop() throws IOException {
        member.close();
    }

    @Test
    void entriesThatWouldStopTheMemberAreRefused() throws Exception {
        var withoutPort = members();
        withoutPort.getConfigurationEntryBuilder().getPeersBuilder(0).setAddress("nowhere");
        var withoutClient = change(GroupClient.noOpEntry());
        withoutClient.getStateMachineLogEntryBuilder().setClientId(ByteString.copyFromUtf8("x"));

        assertRefused("empty entry", () -> append(0, LogEntryProto.newBuilder(), 0));
        assertRefused("address", () -> append(0, withoutPort, 0));
        assertRefused("client id", () -> append(0, withoutClient, 0));
        assertRefused("size", () -> append(0, change(ControlEntry.newBuilder().setPart("x".repeat(600_000))), 0));

        append(0, change(ControlEntry.newBuilder().setJoin(SentinelEntry.getDefaultInstance())), 0);
        Await.until("it is applied", () -> member.group.state().sentinels().size() == 1);
    }

    @Test
    void termsIdsAndSizesAreLimited() {
        var vote = RequestVoteRequestProto.newBuilder().setServerRequest(header());
        assertRefused(
                "term",
                () -> forger.requestVote(
                        vote.clone().setCandidateTerm(Long.MAX_VALUE).build()));
        vote.setServerRequest(header().setRequestorId(ByteString.copyFromUtf8("x".repeat(1_000))));
        assertRefused("id", () -> forger.requestVote(vote.build()));
        vote.setServerRequest(header().addAllRepliedCallIds(Collections.nCopies(100_000, 1L)));
        assertRefused("size", () -> forger.requestVote(vote.build()));
    }

    @Test
    void newPositionsOutsideTheLogAreLimited() throws IOException {
        append(0, change(GroupClient.noOpEntry()), -1);
        var positions = new LogPositions(member.group.division().getRaftServer(), 100 << 10);

        assertRefused("too many entries", () -> {
            for (int index = 1; index < 1_000; index++) {
                positions.admit(TermIndex.valueOf(1, index).toProto());
            }
        });

        positions.admit(TermIndex.valueOf(1, 0).toProto());
        positions.admit(TermIndex.valueOf(1, 100).toProto());
    }

    @Test
    void onlyAValidSnapshotIsInstalled() throws Exception {
        var state = ControlSnapshot.newBuilder();
        state.getMapBuilder().addSentinelsBuilder();
        var valid = state.build().toByteArray();
        state.getMapBuilder().addAllSentinels(Collections.nCopies(100, SentinelEntry.getDefaultInstance()));

        assertRefused("content", () -> install(UUID.randomUUID().toString(), new byte[] {-1}));
        assertRefused(
                "64 sentinels",
                () -> install(UUID.randomUUID().toString(), state.build().toByteArray()));
        var newer = ControlSnapshot.newBuilder();
        newer.addSettingsBuilder().setName("*").getCurrentBuilder().setCrashDetectionValue(7);
        assertRefused(
                "cannot use",
                () -> install(UUID.randomUUID().toString(), newer.build().toByteArray()));
        assertRefused("file name", () -> install("x/../../elsewhere", valid));
        assertRefused(
                "term or index",
                () -> install(UUID.randomUUID().toString(), valid, members().setIndex(-2), 1));

        install(UUID.randomUUID().toString(), valid);
        Await.until("it is loaded", () -> member.group.state().sentinels().size() == 1);
    }

    @Test
    void stateDoesNotOutgrowTheLimits() throws Exception {
        for (int i = 0; i <= StateLimits.SENTINELS_MAX; i++) {
            append(
                    i,
                    change(ControlEntry.newBuilder()
                            .setJoin(SentinelEntry.newBuilder().setId("s" + i).setPort(i))),
                    i);
        }
        Await.until("it leaves the group", member.group::isSelfRemoved);
        assertEquals(StateLimits.SENTINELS_MAX, member.group.state().sentinels().size());
    }

    /// A member has a new admission after each restart.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void entriesThatAreNeverCommittedAreLimited(boolean restartsAfterEach) throws Exception {
        var first = newAdmission();
        var entry = LogEntryProto.newBuilder()
                .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(-1));
        assertRefused("more entries", () -> {
            for (int i = 0; i < 10; i++) {
                var follower = restartsAfterEach ? newAdmission() : first;
                follower.appendEntries(request(i, entry, -1).toByteString().asReadOnlyByteBuffer());
            }
        });
    }

    @Test
    void numberOfUnappliedEntriesIsLimited() {
        var entry = LogEntryProto.newBuilder()
                .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(-1));
        assertRefused("more entries", () -> {
            for (int first = 0; first < 10_000; first += 100) {
                var batch = request(first, entry, -1).toBuilder();
                for (int i = 1; i < 100; i++) {
                    batch.addEntries(entry.setIndex(first + i));
                }
                forger.appendEntries(batch.build());
            }
        });
    }

    @Test
    void memberListsAreChargedEvenIfTheirAppendFails() throws Exception {
        var real = member.group.division().getRaftServer();
        var follower = admission((RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, (_, method, arguments) -> {
                    if (method.getName().equals("appendEntriesAsync")) {
                        throw new IOException("the log is broken");
                    }
                    return method.invoke(real, arguments);
                }));
        var request = request(0, members(), -1).toByteString();

        assertRefused("the log is broken", () -> follower.appendEntries(request.asReadOnlyByteBuffer()));
        assertRefused("more entries", () -> follower.appendEntries(request.asReadOnlyByteBuffer()));
    }

    private FollowerAdmission newAdmission() throws IOException {
        return admission(member.group.division().getRaftServer());
    }

    private static FollowerAdmission admission(RaftServer server) {
        return new FollowerAdmission(
                server,
                ControlState::empty,
                new EntryRate(1, MonotonicClock.SYSTEM),
                new LogPositions(server, 1 << 20),
                new StateLimits(1 << 10));
    }

    @Test
    void groupWithoutMembersIsRefused() {
        var arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInNewConf(List.of())
                .build();
        var request = new SetConfigurationRequest(
                ClientId.randomId(), Peer.founder(self).raftId(), RaftIds.GROUP_ID, 1, arguments);
        assertRefused("list of members", () -> forger.send(request, 30_000, 0));
    }

    @Test
    void formerAndNewMembersMustFitTheHeap() {
        var change = members();
        for (int i = 0; i < StateLimits.PROCESS_WIDE.raftMembersMax(); i++) {
            change.getConfigurationEntryBuilder()
                    .addOldPeers(new Peer("p" + i, leader).toRaftPeer().getRaftPeerProto());
        }

        assertRefused("heap", () -> append(0, change, 0));
    }

    @Test
    void memberLimitsHowOftenItBecomesACandidate() throws IOException {
        var service = new RaftService(member.group.division().getRaftServer(), ControlState::empty, peer -> peer);

        assertRefused("too many elections", () -> {
            for (long term = 1; term < StateLimits.PROCESS_WIDE.heapBudgetBytes() >> 10; term++) {
                service.rateLimitCandidacy(term);
            }
        });
    }

    @Test
    @Needs(TIME)
    void memberWithManyListsOfMembersIsRestarted() throws IOException {
        var machine = member.group.division().getStateMachine();
        var list = members().getConfigurationEntry();
        for (long i = 0; i < StateLimits.PROCESS_WIDE.heapBudgetBytes() >> 11; i++) {
            machine.event().notifyConfigurationChanged(1, i, list);
        }

        Await.until("the restart", () -> member.group.isStateStale() && !member.group.needsRestartToFreeHeap());
    }

    /// The snapshot and the log name different members for the same index.
    @Test
    void contradictingFilesCountAsDamaged() throws IOException {
        var other = members();
        other.getConfigurationEntryBuilder()
                .removePeers(0)
                .addPeers(new Peer("other", leader).toRaftPeer().getRaftPeerProto());
        install(UUID.randomUUID().toString(), new byte[0], members().setIndex(10), 1);
        append(10, other, 9);
        member.group.suspend();

        var recovery = new LogRecovery(member.group, member.group.directory().path());
        assertThrows(DamagedLogException.class, recovery::check);
        assertDoesNotThrow(recovery::check, "it is not opened again");
    }

    /// The log keeps entries after the snapshot, from an earlier term than the snapshot's.
    @Test
    void entryOlderThanTheSnapshotTermDoesNotStopTheMember() throws Exception {
        for (int i = 0; i <= 10; i++) {
            append(i, change(GroupClient.noOpEntry()), -1);
        }
        append(11, change(ControlEntry.newBuilder().setJoin(SentinelEntry.getDefaultInstance())), -1);
        append(
                12,
                LogEntryProto.newBuilder()
                        .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(11)),
                -1);
        install(UUID.randomUUID().toString(), new byte[0], members(), 2);

        member.group.suspend();
        member.group.resume();

        var machine = (ControlMachine) member.group.division().getStateMachine();
        Await.until("it is applied", () -> machine.state().sentinels().size() == 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 6_000})
    void memberRecoversFromASnapshotThatEndsBeforeItsLog(int furtherEntries) throws Exception {
        for (int i = 0; i <= 11; i++) {
            append(i, change(GroupClient.noOpEntry()), -1);
        }
        install(UUID.randomUUID().toString(), new byte[0]);
        var next =
                request(12, change(ControlEntry.newBuilder().setJoin(SentinelEntry.getDefaultInstance())), 12)
                        .toBuilder();
        for (int i = 1; i <= furtherEntries; i++) {
            next.addEntriesBuilder()
                    .setTerm(1)
                    .setIndex(12 + i)
                    .getMetadataEntryBuilder()
                    .setCommitIndex(12);
        }

        Await.until("it takes the next entries", () -> {
            try {
                return forger.appendEntries(next.build()).getServerReply().getSuccess();
            } catch (IOException restarting) {
                return false;
            }
        });

        var machine = (ControlMachine) member.group.division().getStateMachine();
        Await.until("it is applied", () -> machine.state().sentinels().size() == 1);
    }

    /// Without a snapshot, the next start, or a follower that is behind, would need the heap for all of them.
    @Test
    @Rotates
    void aFewLargeEntriesTriggerASnapshot() throws Exception {
        int entryBytes = 500 << 10;
        var entry = ControlEntry.newBuilder().setPart("x".repeat(entryBytes));
        long count = LogCompaction.SNAPSHOT_THRESHOLD_BYTES / entryBytes + 1;
        assertTrue(count < 1_000, "Ratis would take one by itself");

        for (long i = 0; i < count; i++) {
            append(i, change(entry), i);
        }

        var log = member.group.division().getRaftLog();
        Await.until("a snapshot has replaced them", () -> log.getStartIndex() > 0);
    }

    @Test
    void entriesSkippedByASnapshotCountAsRetainedHeap() throws Exception {
        int entryBytes = 200 << 10;
        append(0, change(ControlEntry.newBuilder().setPart("x".repeat(entryBytes))), -1);

        install(UUID.randomUUID().toString(), new byte[0]);

        var machine = (ControlMachine) member.group.division().getStateMachine();
        assertTrue(machine.retainedHeapBytes() > entryBytes);
    }

    private static void assertRefused(String reason, Executable request) {
        var text = String.valueOf(assertThrows(IOException.class, request).getMessage());
        assertTrue(text.contains(reason), text);
    }

    private void append(long index, LogEntryProto.Builder entry, long commitIndex) throws IOException {
        assertTrue(forger.appendEntries(request(index, entry, commitIndex))
                .getServerReply()
                .getSuccess());
    }

    private AppendEntriesRequestProto request(long index, LogEntryProto.Builder entry, long commitIndex) {
        var request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(1)
                .setLeaderCommit(commitIndex)
                .addEntries(entry.setTerm(1).setIndex(index));
        if (index > 0) {
            request.getPreviousLogBuilder().setTerm(1).setIndex(index - 1);
        }
        return request.build();
    }

    private void install(String id, byte[] file) throws IOException {
        install(id, file, members(), 1);
    }

    private void install(String id, byte[] file, LogEntryProto.Builder members, long term) throws IOException {
        var request = InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(term)
                .setLastRaftConfigurationLogEntryProto(members);
        request.getSnapshotChunkBuilder()
                .setRequestId(id)
                .setTermIndex(TermIndex.valueOf(term, 9).toProto())
                .setDone(true)
                .addFileChunksBuilder()
                .setFilename("sm/snapshot." + term + "_9")
                .setData(ByteString.copyFrom(file))
                .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(file)))
                .setDone(true);
        assertTrue(forger.installSnapshot(request.build()).getServerReply().getSuccess());
    }

    private RaftRpcRequestProto.Builder header() {
        return RaftRpcRequestProto.newBuilder()
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(RaftIds.GROUP_ID.toByteString()))
                .setRequestorId(Peer.founder(leader).raftId().toByteString())
                .setReplyId(Peer.founder(self).raftId().toByteString());
    }

    private LogEntryProto.Builder members() {
        return LogEntryProto.newBuilder()
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addPeers(Peer.founder(leader).toRaftPeer().getRaftPeerProto())
                        .addPeers(Peer.founder(self).toRaftPeer().getRaftPeerProto()));
    }

    private static LogEntryProto.Builder change(ControlEntry.Builder entry) {
        return LogEntryProto.newBuilder()
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(CLIENT)
                        .setCallId(CallId.getAndIncrement())
                        .setLogData(ByteString.copyFrom(entry.build().toByteArray())));
    }
}
