package io.redpoll.sentinel.raft;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.Status;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.PeerPort;
import io.redpoll.testing.Await;
import io.redpoll.testing.Need;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.SmallDisk;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ControlGroupTest {
    private static final HostAndPort SELF = new HostAndPort("127.0.0.1", Ports.take(3));
    private static final String LOG_WRITER_STARTS = "SegmentedRaftLogWorker.runWorker";

    @TempDir
    Path directory;

    /// Ratis would keep their ids until the process ends.
    @Test
    void groupWithTooManyFoundersIsRefused() throws Exception {
        var founders = IntStream.range(0, 385)
                .mapToObj(i -> i == 0 ? SELF : new HostAndPort("127.0.0.1", i))
                .toList();
        try (var port = new PeerPort(SELF);
                var group = new ControlGroup(directory, SELF, port.server(), _ -> fail(), RaftTiming.DEFAULT)) {
            var refusal = assertThrows(IOException.class, () -> group.start(founders, List.of()));

            assertTrue(String.valueOf(refusal.getMessage()).endsWith(" members"), refusal::toString);
            assertFalse(group.directory().hasData());
        }
    }

    @Test
    void membersWithIpv6AddressesElectALeader() throws Exception {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) != null, "there is no IPv6");
        var members = List.of(new HostAndPort("::1", Ports.take(3)), new HostAndPort("::1", Ports.take(3)));
        try (var first = new TestMember(directory, members.get(0), members);
                var second = new TestMember(directory, members.get(1), members)) {
            Await.until("one leads", () -> first.group.isLeader() || second.group.isLeader());
        }
    }

    @Test
    @Tag("slow")
    void leaderWhoseDiskHangsIsReplaced() throws Exception {
        var members = Stream.generate(() -> new HostAndPort("127.0.0.1", Ports.take(3)))
                .limit(3)
                .toList();
        var diskWorks = new CompletableFuture<Boolean>();
        var hangingId = Peer.founder(members.getFirst()).raftId();
        CodeInjectionForTesting.put(LOG_WRITER_STARTS, (id, _, _) -> hangingId.equals(id) && diskWorks.join());
        try (var hanging = new TestMember(directory, members.get(0), members);
                var second = new TestMember(directory, members.get(1), members, ControlGroupTest::cutOff);
                var third = new TestMember(directory, members.get(2), members, ControlGroupTest::cutOff)) {
            try {
                Await.until(
                        "it is elected",
                        () -> second.group.leaderAddress().equals(Optional.of(hanging.group.selfAddress())));
                second.network = _ -> {};
                third.network = _ -> {};

                Await.until("another member leads", () -> second.group.isLeader() || third.group.isLeader());
            } finally {
                diskWorks.complete(true);
                CodeInjectionForTesting.remove(LOG_WRITER_STARTS);
            }
        }
    }

    @Test
    @Tag("slow")
    void memberThatHasMissedItsRemovalNoticesIt() throws Exception {
        var members = Stream.generate(() -> new HostAndPort("127.0.0.1", Ports.take(3)))
                .limit(3)
                .toList();
        Consumer<HostAndPort> withoutFirst = recipient -> {
            if (recipient.equals(members.getFirst())) {
                cutOff(recipient);
            }
        };
        try (var removed = new TestMember(directory, members.get(0), members, ControlGroupTest::cutOff);
                var second = new TestMember(directory, members.get(1), members, withoutFirst);
                var third = new TestMember(directory, members.get(2), members, withoutFirst)) {
            Await.until("another member leads", () -> second.group.isLeader() || third.group.isLeader());
            second.group.keepOnlyMembers(members.subList(1, 3));
            assertFalse(removed.group.isSelfRemoved());

            removed.network = _ -> {};

            Await.until("it knows of its removal", removed.group::isSelfRemoved);
            removed.group.close();
            assertEquals(3, removed.group.lastKnownPeers().size(), "it can still ask its former group");
        }
    }

    /// SENTINEL CONFIG SET announce-ip adds such a founder at the next start.
    @Test
    void foundersWithTheSameIdCountOnce() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF, new HostAndPort("127:0:0:1", SELF.port())))) {
            Await.until("it leads", member.group::isLeader);
        }
    }

    /// Ratis keeps each of the former ids.
    @Test
    void memberStaysInItsGroupAfterTooManyChanges() throws Exception {
        try (var port = new PeerPort(SELF);
                var group = new ControlGroup(
                        directory.resolve("raft"),
                        SELF,
                        port.server(),
                        _ -> fail("it is alone"),
                        RaftTiming.DEFAULT,
                        new Semaphore(2))) {
            group.switchGroupWithNewId(() -> group.startAlone("first"));
            assertThrows(
                    IOException.class,
                    () -> group.switchGroupWithNewId(() -> {
                        throw new IOException("a refused move does not count");
                    }));
            group.switchGroupWithNewId(() -> group.startAlone("second"));
            assertThrows(IOException.class, () -> group.switchGroupWithNewId(() -> group.startAlone("third")));
            assertTrue(group.selfAsPeer().belongsToSentinel("second"));
            Await.until("it leads", group::isLeader);
            group.runGroupSwitch(group::catchUpWithLeader); // the recovery of the log keeps the id
        }
    }

    @Test
    void addressesOfNonMembersAreForgotten() {
        var transport = new RaftTransport(
                _ -> {
                    throw new AssertionError();
                },
                1);
        var elsewhere = new HostAndPort("elsewhere", 1);
        var member = new Peer("0", SELF);
        for (int i = 0; i <= RaftTransport.UPDATED_ADDRESSES_MAX; i++) {
            transport.pruneUpdatedAddresses(() -> List.of(member));
            transport.updateAddress(new Peer(Integer.toString(i), elsewhere));
        }
        assertEquals(elsewhere, transport.withCurrentAddress(member).address());
        assertEquals(SELF, transport.withCurrentAddress(new Peer("1", SELF)).address());
    }

    /// The reply to an earlier attempt was lost, or another sentinel was accepted at the same time.
    @Test
    void membershipChangeBasedOnOutdatedMembersIsRefused() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            Await.until("it leads", group::isLeader);
            var outdated = List.of(Peer.founder(SELF), Peer.founder(new HostAndPort("127.0.0.1", 1)));
            assertThrows(IOException.class, () -> group.changeMembers(outdated, List.of(Peer.founder(SELF))));
        }
    }

    /// With the state from before the restart, it could grant a lease to a master that has been replaced.
    @Test
    @Tag("slow")
    void restartedMemberLeadsOnlyWithTheCurrentState() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            Await.until("it leads", group::isLeader);

            group.runGroupSwitch(() -> {
                group.suspend();
                group.resume();
                Await.until("it is elected", () -> group.leaderAddress().isPresent());
                group.catchUpWithLeader();
                assertFalse(group.isLeader());
            });

            Await.until("it leads again", group::isLeader);
        }
    }

    @Test
    @Tag("slow")
    void proposalToASlowLeaderIsAwaitedInsteadOfRepeated() throws Exception {
        var other = new HostAndPort("127.0.0.1", Ports.take());
        try (var leader = new TestMember(directory, SELF, List.of(SELF));
                var proposer = new TestMember(directory, other, List.of(other))) {
            Await.until("it leads", leader.group::isLeader);
            var requests = new AtomicInteger();
            proposer.network = _ -> {
                assertEquals(1, requests.incrementAndGet(), "requests");
                assertDoesNotThrow(() -> Thread.sleep(1_200));
            };
            proposer.group.commitInOtherGroup(Peer.founder(SELF), joining("a"));
            assertEquals(1, leader.group.state().sentinels().size());
        }
    }

    @Test
    @Needs(TIME)
    void proposalWithoutAMajorityFailsWithAClearMessage() throws Exception {
        var down = new HostAndPort("127.0.0.1", Ports.take());
        try (var member = new TestMember(directory, SELF, List.of(SELF, down))) {
            var failure = assertThrows(IOException.class, member.group::catchUpWithLeader);
            var text = String.valueOf(failure.getMessage());
            assertTrue(text.startsWith("no majority of the sentinels answers: " + down + ": Connection refused"), text);
        }
    }

    @Test
    @Needs(TIME)
    void followerWithTheNewerLogBecomesTheCandidate() throws Exception {
        int port = Ports.take(3);
        var members = IntStream.range(port, port + 3)
                .mapToObj(each -> new HostAndPort("127.0.0.1", each))
                .toList();
        Consumer<HostAndPort> withoutFirst = to -> {
            if (to.equals(members.getFirst())) {
                cutOff(to);
            }
        };
        try (var behind = new TestMember(directory, members.get(0), members, ControlGroupTest::cutOff);
                var second = new TestMember(directory, members.get(1), members, withoutFirst);
                var third = new TestMember(directory, members.get(2), members, withoutFirst)) {
            Await.until("another one leads", () -> second.group.isLeader() || third.group.isLeader());
            var leader = second.group.isLeader() ? second.group : third.group;
            var successor = leader == second.group ? third.group : second.group;
            successor.catchUpWithLeader();
            behind.network = _ -> {};

            var candidate = Await.resultOf(
                    "a majority answers",
                    () -> behind.group.startElection(leader.selfAddress()).orElseThrow());
            assertEquals(successor.selfAddress(), candidate);
        }
    }

    @Test
    @Tag("slow")
    void damageIsFoundInEachFile() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            member.group.commitAndAwaitApplied(joining("a"));
        }
        var home = directory.resolve("sentinel-" + SELF.port());
        Callable<Optional<Path>> check =
                () -> LogCheck.findDamagedFile(home.resolve("raft"), home.resolve("sentinel.peer"));
        assertEquals(Optional.empty(), check.call());
        List<Path> files;
        try (var paths = Files.walk(home)) {
            files = paths.filter(Files::isRegularFile)
                    .filter(file -> !file.endsWith("in_use.lock"))
                    .toList();
        }
        assertEquals(7, files.size(), files.toString());
        for (var file : files) {
            var intact = Files.readAllBytes(file);
            var damaged = intact.clone();
            var text = new String(intact, StandardCharsets.ISO_8859_1);
            int at = switch (String.valueOf(file.getFileName())) {
                case "raft-meta" -> text.indexOf("term=1") + "term=".length();
                case "raft-meta.conf" -> text.indexOf(":" + SELF.port());
                default -> Math.min(10, intact.length - 1);
            };
            damaged[at] ^= 1;
            Files.write(file, damaged);
            assertEquals(Optional.of(Path.of(file.toString().replace(".md5", ""))), check.call());
            Files.write(file, intact);
        }
    }

    @Test
    @Tag("slow")
    void memberKeepsItsLogIfAFullDiskEmptiesItsMembersFile() throws Exception {
        RaftDirectory files;
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            member.group.commitAndAwaitApplied(joining("a"));
            files = member.group.directory();
        }
        Files.write(files.groupDirectory().resolve("current/raft-meta.conf"), new byte[0]);

        assertEquals(Optional.empty(), files.quarantineIfDamaged());
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            member.group.catchUpWithLeader();
            assertEquals("a", member.group.state().sentinels().getFirst().getId());
        }
    }

    @Test
    void memberStartsAfterACrashInTheInstallationOfASnapshot() throws Exception {
        RaftDirectory files;
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            member.group.commitAndAwaitApplied(joining("a"));
            files = member.group.directory();
        }
        Files.move(files.groupDirectory().resolve("sm"), files.groupDirectory().resolve("sm.tmp20270101-000000_000"));

        assertEquals(Optional.empty(), files.quarantineIfDamaged());
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            assertNotNull(member.group.division().getStateMachine().getLatestSnapshot());
            assertEquals("a", member.group.state().sentinels().getFirst().getId());
        }
    }

    /// If Ratis cannot write a vote, it still renames the empty temporary file.
    @Test
    @Needs(TIME)
    void memberContinuesIfAFullDiskEmptiesItsVoteFile() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            Await.until("it leads", group::isLeader);
            long term = group.term();

            synchronized (group) { // keeps the periodic check from resuming it first
                group.suspend();
                Files.write(RaftDirectory.voteFile(group.directory().groupDirectory()), new byte[0]);
            }

            Await.until("it leads again", group::isLeader);
            assertTrue(group.term() > term);
        }
    }

    /// To Ratis, a directory that it cannot list for lack of file descriptors looks like an empty one.
    @Test
    void memberDoesNotResumeWithoutItsLog() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            group.commitAndAwaitApplied(joining("first"));
            var log = group.directory().groupDirectory();

            synchronized (group) { // keeps the periodic check from resuming it first
                group.suspend();
                var hidden = Files.move(log, directory.resolve("hidden"));
                assertThrows(IOException.class, group::resume);
                Files.move(hidden, log);
            }

            Await.until("it has caught up", () -> group.isLeader() && !group.isStateStale());
            assertEquals("first", group.state().sentinels().getFirst().getId());
        }
    }

    /// A directory in the place of a file fails like a lack of file descriptors.
    @ParameterizedTest
    @ValueSource(strings = {".conf", ".md5"})
    void memberDoesNotResumeWithoutItsMembersOrItsSnapshot(String ending) throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            group.commitAndAwaitApplied(joining("first"));

            synchronized (group) { // keeps the periodic check from resuming it first
                group.suspend();
                Path file;
                try (var files = Files.walk(group.directory().groupDirectory())) {
                    file = files.filter(path -> path.toString().endsWith(ending))
                            .findFirst()
                            .orElseThrow();
                }
                var hidden = Files.move(file, directory.resolve("hidden"));
                var filler = Files.createFile(Files.createDirectory(file).resolve("filler"));
                assertThrows(IOException.class, group::resume);
                Files.delete(filler);
                Files.move(hidden, file, StandardCopyOption.REPLACE_EXISTING);
                group.resume();
            }

            assertTrue(group.commitAndAwaitApplied(joining("second")).getAccepted());
        }
    }

    @Test
    @Needs(TIME)
    void candidateTriesAgainAfterItCouldNotSaveItsVote() throws Exception {
        var other = new HostAndPort("127.0.0.1", Ports.take());
        var members = List.of(SELF, other);
        var files =
                new RaftDirectory(directory.resolve("sentinel-" + SELF.port()).resolve("raft"));
        var temporaryVote = new File(RaftDirectory.voteFile(files.groupDirectory()) + ".tmp");
        var isBlocked = new AtomicBoolean();
        Consumer<HostAndPort> blockFirstVote = _ -> {
            if (!isBlocked.get()) {
                isBlocked.set(temporaryVote.mkdir());
            }
        };
        Consumer<HostAndPort> neverAsk = _ -> {
            throw Status.UNAVAILABLE.asRuntimeException();
        };
        try (var _ = new TestMember(directory, other, members, neverAsk);
                var candidate = new TestMember(directory, SELF, members, blockFirstVote)) {
            Await.until("it leads", candidate.group::isLeader);
            assertTrue(isBlocked.get());
        }
    }

    @Test
    @Needs(Need.ROOT)
    @Rotates
    void memberCommitsAgainAfterItsDiskWasFull() throws Exception {
        try (var disk = new SmallDisk(directory, 1);
                var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            group.commitAndAwaitApplied(joining("first"));
            assertThrows(IOException.class, () -> Files.write(directory.resolve("other"), new byte[2 << 20]));
            var large = ControlEntry.newBuilder().setPart("x".repeat(200_000));
            assertThrows(IOException.class, () -> group.commitAndAwaitApplied(large));
            assertFalse(group.isSelfRemoved());
            assertEquals(1, group.state().sentinels().size());

            disk.resize(16);
            Await.until("a commit", () -> {
                group.commitAndAwaitApplied(joining("second"));
                return group.state().sentinels().getFirst().getId().equals("second");
            });
        }
    }

    @Test
    @Tag("slow")
    void entryThatIsLargerThanASegmentSurvivesARestart() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var large = ControlEntry.newBuilder().setPart("x".repeat(400_000));
            assertTrue(member.group.commitAndAwaitApplied(large).getAccepted());
            assertFalse(member.group
                    .commitAndAwaitApplied(large.setPart("x".repeat(600_000)))
                    .getAccepted());
        }
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            assertTrue(member.group.commitAndAwaitApplied(joining("a")).getAccepted());
        }
    }

    @Test
    @Needs(TIME)
    void newMemberTakesTheSnapshotOfTheLeader() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            member.group.commitAndAwaitApplied(joining("a"));
        }
        var other = new HostAndPort("127.0.0.1", Ports.take());
        try (var leader = new TestMember(directory, SELF, List.of(SELF));
                var added = new TestMember(directory, other, List.of(SELF))) {
            added.group.changeMembers(List.of(Peer.founder(SELF)), List.of(Peer.founder(SELF), Peer.founder(other)));
            added.group.catchUpWithLeader();
            assertNotNull(added.group.division().getStateMachine().getLatestSnapshot());
            assertEquals(leader.group.state().snapshot(), added.group.state().snapshot());
        }
    }

    @Test
    void removedEmbeddedSentinelCannotAddItselfAgain() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            Await.until("it leads", group::isLeader);
            var entry = SentinelEntry.newBuilder().setInNode(true).setHost(SELF.host());

            group.commitAndAwaitApplied(ControlEntry.newBuilder()
                    .setJoin(entry.setId("removed while the member joins").setPort(2)));
            group.commitAndAwaitApplied(
                    ControlEntry.newBuilder().setJoin(entry.setId("member").setPort(SELF.port())));
            group.commitAndAwaitApplied(
                    ControlEntry.newBuilder().setJoin(entry.setId("removed").setPort(1)));

            assertEquals(
                    List.of("member"),
                    group.state().sentinels().stream().map(SentinelEntry::getId).toList());

            group.setSelfAddress(new HostAndPort(SELF.host(), 3));
            group.commitAndAwaitApplied(
                    ControlEntry.newBuilder().setJoin(entry.setId("member").setPort(3)));
            assertEquals(List.of(entry.build()), group.state().sentinels(), "a member may change its address");
        }
    }

    private static void cutOff(HostAndPort recipient) {
        throw Status.UNAVAILABLE.withDescription("no route to " + recipient).asRuntimeException();
    }

    private static ControlEntry.Builder joining(String id) {
        return ControlEntry.newBuilder().setJoin(SentinelEntry.newBuilder().setId(id));
    }

    /// The log has the passwords of SENTINEL SET and the users of a cluster.
    @Test
    void logIsNotReadableByOtherUsers() throws Exception {
        try (var member = new TestMember(directory, SELF, List.of(SELF))) {
            var group = member.group;
            Await.until("it leads", group::isLeader);
            group.commit(joining("a"));
        }
        var raft = directory.resolve("sentinel-" + SELF.port()).resolve("raft");
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(raft)));
        try (var files = Files.walk(raft)) {
            var log = files.filter(file -> file.toString().contains("/log_")).findFirst();
            assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(log.orElseThrow())));
        }
    }
}
