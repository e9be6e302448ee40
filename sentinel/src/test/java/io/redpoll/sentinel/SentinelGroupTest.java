package io.redpoll.sentinel;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Three sentinels of which some lose their disk, are replaced, or get another address.
@Tag("slow")
class SentinelGroupTest {
    @TempDir
    Path directory;

    private TestSentinels sentinels;

    @BeforeEach
    void start() throws Exception {
        sentinels = new TestSentinels(directory);
        sentinels.startAll();
    }

    @AfterEach
    void stop() throws IOException {
        sentinels.close();
    }

    /// S1 and S2 have committed a change that S3 does not know. S1 loses its disk and S2 is down: now S1 and S3
    /// must not commit another change together.
    @Test
    @Rotates
    void sentinelThatLostItsDiskDoesNotVoteBeforeItRejoins() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until(
                "first masters", () -> nodes.get(0).isMaster() && nodes.get(1).isMaster());
        sentinels.stop(2);
        sentinels.configure("shard-1");
        sentinels.stop(1);
        sentinels.stop(0);
        deleteFiles(sentinels.directory(0));
        sentinels.start(2);
        var restarting = Thread.ofVirtual().start(() -> assertDoesNotThrow(() -> sentinels.start(0)));
        var other = sentinels.get(2);
        assertThrows(
                IOException.class,
                () -> other.controlGroup()
                        .commitAndAwaitApplied(ControlEntry.newBuilder().setPart("nobody")),
                "one vote of three is no majority");

        sentinels.start(1);
        restarting.join();
        Await.until(
                "it joins the group",
                () -> sentinels.all().size() == 3
                        && !sentinels.get(0).controlGroup().isSelfMissingFromRaftConfig());
        Await.until(
                "it knows what was agreed on",
                () -> sentinels.get(0).controlGroup().state().snapshot().getSettingsList().stream()
                        .anyMatch(settings -> settings.getName().equals("shard-1")));
    }

    @Test
    @Needs(TIME)
    void sentinelWithADamagedLogSetsItAsideAndJoinsAgain() throws Exception {
        sentinels.configure("*");
        var formerId = sentinels.get(0).controlGroup().selfAsPeer().id();
        sentinels.stop(0);
        try (var paths = Files.walk(sentinels.directory(0))) {
            var log = paths.filter(path -> path.toString().contains("/log_"))
                    .findFirst()
                    .orElseThrow();
            var bytes = Files.readAllBytes(log);
            bytes[20] ^= 1;
            Files.write(log, bytes);
        }

        sentinels.start(0);
        var group = sentinels.get(0).controlGroup();
        Await.until(
                "it is a member, and knows what was agreed on",
                () -> !group.isSelfMissingFromRaftConfig()
                        && group.state().snapshot().getSettingsCount() == 1);
        assertNotEquals(formerId, group.selfAsPeer().id(), "it has forgotten its votes");
        assertTrue(Files.isDirectory(sentinels.directory(0).resolve("raft.damaged")));
    }

    private static void deleteFiles(Path directory) throws IOException {
        try (var paths = Files.walk(directory)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    @Test
    @Needs(TIME)
    void sentinelIsReplacedAtAnotherAddress() throws Exception {
        sentinels.createCluster();
        sentinels.stop(0);
        var second = sentinels.members.get(1);
        var third = sentinels.members.get(2);
        var successor = new HostAndPort("127.0.0.1", Ports.take(1));
        sentinels.start(3, successor, List.of(successor, second, third));
        var all = List.of(second, third, successor);
        Await.until(
                "the new one has replaced the old one",
                () -> sentinels.all().stream()
                        .allMatch(sentinel ->
                                sentinel.controlGroup().memberAddresses().equals(all)));
        Await.until(
                "nodes hear of it",
                () -> sentinels.map().getSentinelsList().stream()
                        .map(SentinelEntry::getPort)
                        .sorted()
                        .toList()
                        .equals(all.stream().map(HostAndPort::port).sorted().toList()));
        sentinels.stop(1);
        Await.until(
                "two of three go on",
                () -> sentinels.all().stream()
                        .anyMatch(sentinel -> sentinel.controlGroup().isLeader()));
        sentinels.configure("shard-1");
    }

    @Test
    @Needs(TIME)
    void sentinelsContinueAfterAllAddressesChange() throws Exception {
        var nodes = sentinels.createCluster();
        Await.until("first master", nodes.get(0)::isMaster);
        Await.until(
                "replica follows",
                () -> nodes.get(2).masterId().equals(nodes.get(0).id()));
        sentinels.stopAll();
        var moved = sentinels.members.stream()
                .map(member -> new HostAndPort("127.0.0.2", member.port()))
                .toList();
        sentinels.start(1, moved.get(1), moved);
        sentinels.start(0, moved.get(0), moved);
        Await.until(
                "two elect a leader",
                () -> sentinels.any().controlGroup().leaderAddress().isPresent());
        sentinels.start(2, moved.get(2), moved);
        awaitAddresses(moved);
        nodes.get(2).copy(nodes.get(0));
        nodes.get(0).kill();
        Await.until("failover", nodes.get(2)::isMaster);
    }

    /// At first, each sentinel reaches a different member than it expects at each address.
    @Test
    @Needs(TIME)
    void sentinelsContinueAfterSwappingAddresses() throws Exception {
        sentinels.stopAll();
        var moved = List.of(sentinels.members.get(1), sentinels.members.get(2), sentinels.members.get(0));
        for (int i = 0; i < moved.size(); i++) {
            sentinels.start(i, moved.get(i), moved);
        }
        awaitAddresses(moved);
        sentinels.stop(1);
        Await.until(
                "two of three go on",
                () -> sentinels.all().stream()
                        .anyMatch(sentinel -> sentinel.controlGroup().isLeader()));
        sentinels.configure(ControlState.ALL_SHARDS_NAME);
    }

    /// Waits until every sentinel knows the addresses of all members.
    private void awaitAddresses(List<HostAndPort> expected) {
        for (var sentinel : sentinels.all()) {
            Await.until("all are where they should be", () -> {
                var known = IntStream.range(0, expected.size())
                        .mapToObj(index -> sentinel.controlGroup().state().sentinels().stream()
                                .filter(entry -> entry.getId().equals(TestSentinels.id(index)))
                                .findFirst()
                                .map(entry -> new HostAndPort(entry.getHost(), entry.getPort()))
                                .orElse(null))
                        .toList();
                return known.equals(expected);
            });
        }
    }
}
