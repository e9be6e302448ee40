package io.redpoll.sentinel.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.NamedSettings;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.OpinionsReply;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.channel.Probe;
import io.redpoll.sentinel.channel.Probes;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.sentinel.state.Shard;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// One sentinel that monitors two masters with a replica each. The test controls the time and the network.
class HealthTest {
    private static final long MS = 1_000_000;
    private static final int DOWN_AFTER_MS = 1_000;
    private static final SentinelEntry SELF =
            SentinelEntry.newBuilder().setId("self").build();
    private static final SentinelEntry OTHER =
            SentinelEntry.newBuilder().setId("other").build();

    private final List<String> told = new ArrayList<>();
    private final Network network = new Network();
    private ControlState state = state(Settings.Choice.DEFAULT);
    private long nowNs = 123_456_789;
    private final Health health;

    HealthTest() {
        var events = new Events(new SentinelLog(new PrintStream(OutputStream.nullOutputStream()), Clock.systemUTC()));
        events.subscribe((event, message) -> told.add(event + " " + message.split(" ", 4)[2]));
        health = new Health(() -> state, SELF, network, events, () -> nowNs, () -> {});
        pass(500);
    }

    private static ControlState state(Settings.Choice crashDetection) {
        var map = ClusterMap.newBuilder().addSentinels(SELF).addSentinels(OTHER);
        for (int i = 1; i <= 4; i++) {
            map.addNodes(NodeEntry.newBuilder()
                    .setId("n" + i)
                    .setHost("n" + i)
                    .setPort(1)
                    .setPeerPort(2));
        }
        map.addShards(ShardEntry.newBuilder().setName("a").setMaster("n1").addReplicas("n3"));
        map.addShards(ShardEntry.newBuilder().setName("b").setMaster("n2").addReplicas("n4"));
        return new ControlState(ControlSnapshot.newBuilder()
                .setMap(map)
                .addSettings(NamedSettings.newBuilder()
                        .setName(ControlState.ALL_SHARDS_NAME)
                        .setCurrent(Settings.newBuilder()
                                .setDownAfterMs(DOWN_AFTER_MS)
                                .setCrashDetection(crashDetection)
                                .setQuorum(2)))
                .build());
    }

    /// A simulated network: peers answer at once or are silent, their machines cannot be reached or refuse connections,
    /// or connections fail in another way.
    private final class Network implements Probes {
        final Set<String> silent = new HashSet<>();
        final Set<String> unreachable = new HashSet<>();
        final Set<String> refusing = new HashSet<>();
        final Set<String> breaking = new HashSet<>();
        final Set<String> downForOther = new HashSet<>();
        final List<FakeProbe<?>> probes = new ArrayList<>();
        long questions;

        @Override
        public Probe newStatusProbe(NodeEntry node, Supplier<Shard> shard, Probe.Listener<StatusReply> listener) {
            return probe(
                    node.getId(),
                    listener,
                    () -> StatusReply.newBuilder().setNodeId(node.getId()).build());
        }

        @Override
        public Probe newPingProbe(NodeEntry node, Supplier<Directives> directives, Probe.Listener<String> listener) {
            return probe(node.getId(), listener, () -> "+PONG");
        }

        @Override
        public Probe newInfoProbe(NodeEntry node, Supplier<Shard> shard, Probe.Listener<String> listener) {
            return probe(node.getId(), listener, () -> "");
        }

        @Override
        public Probe newOpinionsProbe(SentinelEntry sentinel, Probe.Listener<OpinionsReply> listener) {
            return probe(
                    sentinel.getId(),
                    listener,
                    () -> OpinionsReply.newBuilder().addAllDown(downForOther).build());
        }

        private <R> Probe probe(String peer, Probe.Listener<R> listener, Supplier<R> answer) {
            var probe = new FakeProbe<>(peer, listener, answer);
            probes.add(probe);
            return probe;
        }

        /// Resumes a suspended peer, which then answers the requests that it got meanwhile.
        void resume(String peer) {
            silent.remove(peer);
            probes.stream()
                    .filter(probe -> probe.peer.equals(peer) && probe.isWaiting)
                    .forEach(FakeProbe::answer);
        }

        /// Like `kill -9`: open connections are closed, new ones are refused.
        void kill(String peer) {
            refusing.add(peer);
            endConnections(peer);
        }

        void endConnections(String peer) {
            probes.stream()
                    .filter(probe -> probe.peer.equals(peer))
                    .forEach(probe -> probe.listener.onDisconnect(false));
        }
    }

    private final class FakeProbe<R> implements Probe {
        final String peer;
        final Listener<R> listener;
        final Supplier<R> answer;
        boolean isWaiting;
        long unacknowledgedSinceNs = Long.MAX_VALUE;

        FakeProbe(String peer, Listener<R> listener, Supplier<R> answer) {
            this.peer = peer;
            this.listener = listener;
            this.answer = answer;
        }

        @Override
        public void sendRequest() {
            network.questions++;
            if (network.refusing.contains(peer)) {
                listener.onDisconnect(true);
            } else if (network.breaking.contains(peer)) {
                listener.onDisconnect(false);
            } else if (network.unreachable.contains(peer)) {
                unacknowledgedSinceNs = nowNs;
            } else if (network.silent.contains(peer)) {
                isWaiting = true;
            } else {
                answer();
            }
        }

        /// The system ends a connection whose bytes are not acknowledged within a second.
        void endIfUnacknowledged() {
            if (nowNs - 1_000 * MS >= unacknowledgedSinceNs) {
                unacknowledgedSinceNs = Long.MAX_VALUE;
                listener.onDisconnect(false);
            }
        }

        void answer() {
            isWaiting = false;
            listener.onReply(answer.get());
        }

        @Override
        public void resetConnection() {}

        @Override
        public void close() {}
    }

    private void pass(long ms) {
        long endNs = nowNs + ms * MS;
        while (nowNs < endNs) {
            nowNs = Math.min(endNs, nowNs + Math.max(1, health.tick()));
            network.probes.forEach(FakeProbe::endIfUnacknowledged);
        }
        health.tick();
    }

    private long msUntil(Supplier<Boolean> condition) {
        long beganNs = nowNs;
        while (!condition.get()) {
            assertTrue(nowNs - beganNs < 60_000 * MS, "waited in vain");
            pass(1);
        }
        return (nowNs - beganNs) / MS;
    }

    private boolean isDown(String id) {
        return health.down().contains(id);
    }

    @Test
    void silentNodeIsDownAfterTheConfiguredTime() {
        pass(130);
        network.silent.add("n1");
        long tookMs = msUntil(() -> isDown("n1"));
        assertTrue(tookMs >= 750 && tookMs <= 1_800, tookMs + " ms");
        assertEquals(List.of("+sdown n1"), told);
        network.silent.clear();
        msUntil(() -> !isDown("n1"));
    }

    @Test
    void nodeIsOnlySubjectivelyDownWhileAMajorityReachesIt() {
        network.unreachable.add("n1");
        pass(10_000);
        assertEquals(Optional.empty(), health.nodeReachableOnlyByOthers(), "one of two is no majority");

        var three = state.snapshot().toBuilder();
        three.getMapBuilder().addSentinels(SentinelEntry.newBuilder().setId("third"));
        state = new ControlState(three.build());
        pass(1_000);
        assertEquals(Optional.of("n1"), health.nodeReachableOnlyByOthers().map(NodeEntry::getId));

        network.downForOther.add("n1");
        pass(1_000);
        assertEquals(Optional.empty(), health.nodeReachableOnlyByOthers());
    }

    @Test
    void crashedNodeIsDownAtOnce() {
        pass(130);
        network.kill("n1");
        long tookMs = msUntil(() -> isDown("n1"));
        assertTrue(tookMs >= 50 && tookMs <= 70, tookMs + " ms");
        network.downForOther.add("n1");
        assertTrue(msUntil(() -> health.objectivelyDown().contains("n1")) <= 20);
        pass(5_000);
        assertEquals(List.of("+sdown n1", "+odown n1"), told);
    }

    @Test
    void sentinelThatCrashesAfterAMasterIsNoticedAtOnce() {
        network.downForOther.add("n1");
        network.kill("n1");
        msUntil(health::hasCrashedMaster);
        assertEquals(List.of(), health.crashedSentinels());
        killOtherAndNoticeAtOnce();
    }

    @Test
    void sentinelThatCrashesAloneIsNoticedAtOnce() {
        killOtherAndNoticeAtOnce();
    }

    private void killOtherAndNoticeAtOnce() {
        network.kill("other");
        long beganNs = nowNs;
        long pauseNs = health.tick();
        while (health.crashedSentinels().isEmpty() && nowNs - beganNs < 1_000 * MS) {
            nowNs += pauseNs;
            pauseNs = health.tick();
        }
        assertTrue(nowNs - beganNs <= 100 * MS, (nowNs - beganNs) / MS + " ms");
        assertEquals(List.of(OTHER), health.crashedSentinels());
    }

    /// For a moment, the port still accepts connections and closes them.
    @Test
    void exitingNodeIsMarkedDownSoonAfterItExits() {
        pass(130);
        network.breaking.add("n1");
        network.endConnections("n1");
        pass(70);
        network.kill("n1");
        long tookMs = msUntil(() -> isDown("n1"));
        assertTrue(tookMs <= 130, tookMs + " ms");
    }

    /// A replica that was restarted may lack the last writes, which only its next reply tells.
    @Test
    void statusFromBeforeADisconnectIsNotUsed() {
        var shard = state.shard("a").orElseThrow();
        var replica = shard.replicas().getFirst();
        assertNotNull(health.verdictFor(replica, shard).freshObservation());
        network.kill("n3");
        pass(10);
        assertNull(health.verdictFor(replica, shard).freshObservation());
        network.refusing.clear();
        msUntil(() -> health.verdictFor(replica, shard).freshObservation() != null);
    }

    @Test
    void brieflyRefusedConnectionIsNotACrash() {
        for (int i = 0; i < 20; i++) {
            network.kill("n1");
            pass(40);
            network.refusing.clear();
            pass(500);
        }
        assertEquals(List.of(), told);
    }

    /// As after the removal of a container: its address is unknown, or there is no route to it.
    @Test
    void nodeThatCannotBeReachedIsSilent() {
        pass(130);
        network.breaking.add("n1");
        network.endConnections("n1");
        long tookMs = msUntil(() -> isDown("n1"));
        assertTrue(tookMs >= 750, tookMs + " ms");
    }

    @Test
    void nodeThatHasNeverAnsweredDoesNotCountAsCrashed() {
        network.refusing.add("n5");
        state = new ControlState(state.snapshot().toBuilder()
                .setMap(state.map().toBuilder()
                        .addNodes(
                                NodeEntry.newBuilder().setId("n5").setHost("n5").setPort(1))
                        .addShards(ShardEntry.newBuilder().setName("c").setMaster("n5")))
                .build());
        long tookMs = msUntil(() -> isDown("n5"));
        assertTrue(tookMs >= 750, tookMs + " ms");
    }

    @Test
    void crashedNodeTimesOutIfCrashDetectionIsOff() {
        state = state(Settings.Choice.NO);
        pass(130);
        network.kill("n1");
        long tookMs = msUntil(() -> isDown("n1"));
        assertTrue(tookMs >= 750 && tookMs <= 1_000, tookMs + " ms");
    }

    @Test
    void nodeIsObjectivelyDownAsSoonAsAQuorumAgrees() {
        network.silent.add("n1");
        msUntil(() -> isDown("n1"));
        assertTrue(health.objectivelyDown().isEmpty());
        network.downForOther.add("n1");
        assertTrue(msUntil(() -> health.objectivelyDown().contains("n1")) <= 60);
        assertEquals(List.of("+sdown n1", "+odown n1"), told);
    }

    /// The ODOWN state must not flap, because each change creates a new cluster map for every node.
    @Test
    void nodeStaysObjectivelyDownIfOtherSentinelsReplySlowly() {
        network.silent.add("n1");
        network.downForOther.add("n1");
        msUntil(() -> health.objectivelyDown().contains("n1"));
        network.silent.add("other");
        for (long endNs = nowNs + 20_000 * MS; nowNs < endNs; ) {
            nowNs += Math.max(1, health.tick());
            assertEquals(Set.of("n1"), health.objectivelyDown());
            nowNs += MS;
            network.resume("other"); // its replies come slightly later
            network.silent.add("other");
        }
    }

    @Test
    void shortPauseDoesNotMarkANodeDown() {
        for (int i = 0; i < 20; i++) {
            network.silent.add("n1");
            pass(700);
            network.resume("n1");
            pass(1_013);
        }
        assertEquals(List.of(), told);
    }

    /// The event loop gets a fifth of the processor time that it needs, and so do the threads that read replies.
    @Test
    void delayedSentinelGivesNodesMoreTime() {
        network.silent.add("n1");
        long beganNs = nowNs;
        while (!isDown("n1")) {
            nowNs += health.tick() * 5;
        }
        long tookMs = (nowNs - beganNs) / MS;
        assertTrue(tookMs > 3 * DOWN_AFTER_MS && tookMs < 7 * DOWN_AFTER_MS, tookMs + " ms");
    }

    @Test
    void suspensionOfTheSentinelMarksNoNodeDown() {
        pass(100);
        nowNs += 3_600_000 * MS;
        pass(1);
        assertEquals(List.of(), told);
    }

    /// The first replies are read before the event loop runs.
    @Test
    void timeoutAppliesAgainAfterASuspension() {
        network.silent.add("n1");
        pass(600);
        nowNs += 3_600_000 * MS;
        network.resume("n1");
        pass(1);
        network.silent.add("n1");
        long tookMs = msUntil(() -> isDown("n1"));
        assertTrue(tookMs >= 750 && tookMs <= 2_000, tookMs + " ms");
    }

    @Test
    void everyNodeGetsTimeToAnswerAfterANetworkOutage() {
        network.unreachable.addAll(List.of("n1", "n2", "n3", "n4"));
        network.downForOther.addAll(network.unreachable);
        msUntil(() -> health.objectivelyDown().size() == 4);
        pass(3_000);
        network.unreachable.remove("n3");
        msUntil(() -> !isDown("n3"));
        assertEquals(List.of(), health.down(), "the replica answers first; its master is not replaced for that");
        network.unreachable.remove("n1");
        pass(2_500);
        assertEquals(Set.of("n2", "n4"), Set.copyOf(health.down()), "these are silent still");
    }

    @Test
    void flappingNodesDoNotHideASilentMaster() {
        network.silent.addAll(List.of("n1", "n4"));
        for (int i = 0; i < 10; i++) {
            network.silent.add("n2");
            pass(900);
            network.resume("n2");
            pass(20);
        }

        assertTrue(isDown("n1"));
    }

    @Test
    void deadProcessesStayDownAfterANetworkOutage() {
        network.unreachable.addAll(List.of("n2", "n3", "n4"));
        network.kill("n1");
        msUntil(() -> health.down().size() == 4);
        network.unreachable.clear();
        msUntil(() -> !isDown("n3"));
        assertEquals(List.of("n1"), health.down());
    }

    @Test
    void onlyTheUnhealthyShardIsPolledMoreOften() {
        health.watchClosely(Set.of("a"));
        long before = network.questions;
        pass(10_000);
        long asked = network.questions - before;
        assertTrue(asked >= 800 && asked <= 850, asked + " questions, of which 800 go to the nodes of one shard");
    }

    @Test
    void manyNewNodesAreConnectedAFewAtATime() {
        var map = state.map().toBuilder();
        for (int i = 0; i < 100; i++) {
            var id = "new" + i;
            network.silent.add(id);
            map.addNodes(NodeEntry.newBuilder().setId(id).setHost(id).setPort(1))
                    .addShards(ShardEntry.newBuilder().setName(id).setMaster(id));
        }
        state = new ControlState(state.snapshot().toBuilder().setMap(map).build());
        pass(100);
        assertEquals(
                2 * 32, network.probes.stream().filter(probe -> probe.isWaiting).count());
        pass(18_000); // the last ones are asked after 9 s, and their first reply may take 8 s
        assertEquals(100, health.down().size());
    }

    @Test
    void healthyNodesGetFewRequests() {
        long before = network.questions;
        pass(10_000);
        long asked = network.questions - before;
        assertTrue(asked >= 50 && asked <= 65, asked + " questions to 4 nodes and a sentinel");
    }
}
