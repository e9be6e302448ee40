package io.redpoll.sentinel.failover;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.StrictReplicas;
import io.redpoll.proto.time.MonotonicClock;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Stores in the group's state, for each shard, on how many replicas every acknowledged write is held
/// (`replication-mode strict`). [Election] needs this number, so in strict mode a master sends no reply before the
/// group has confirmed the number.
final class StrictReplicaCounts {
    private static final int ANSWER_MS_MAX = 1_000;

    /// How often a master is told the nodes of its shard again. It ignores a replica that is about to be removed, and
    /// the sentinel that removes it may fail before it has finished.
    private static final long REPEAT_NS = TimeUnit.SECONDS.toNanos(30);

    private final ControlGroup group;
    private final RpcChannels channels;
    private final Health health;
    private final Events events;
    private final MonotonicClock clock;
    private final Map<String, Long> agreedAtNs = new ConcurrentHashMap<>();

    /// The IDs of the nodes that were last sent to the master of each shard, by the name of the shard.
    private final Map<String, List<String>> toldNodes = new ConcurrentHashMap<>();

    StrictReplicaCounts(ControlGroup group, RpcChannels channels, Health health, Events events, MonotonicClock clock) {
        this.group = group;
        this.channels = channels;
        this.health = health;
        this.events = events;
        this.clock = clock;
    }

    /// Whether the shard's master waits for the group's confirmation.
    boolean isOpen(Shard shard) {
        var observation = health.of(shard.master(), shard).observation();
        var lastNs = agreedAtNs.get(shard.name());
        if (observation == null || (lastNs != null && observation.askedAtNs() - lastNs < 0)) {
            return false;
        }
        var status = observation.status();
        return Diagnosis.leadsSince(status) >= shard.epoch()
                && (status.getStrictWaiting()
                        || status.getStrictReplicas() != shard.strictReplicas()
                        || (shard.strictReplicas() > 0 && mustTellNodes(shard, lastNs)));
    }

    private boolean mustTellNodes(Shard shard, @Nullable Long lastNs) {
        return lastNs == null
                || clock.nowNs() - lastNs > REPEAT_NS
                || !shard.nodeIds().equals(toldNodes.get(shard.name()));
    }

    /// Asks the master for its number of strict replicas, and commits that number in the group. Blocks until both
    /// have answered. Uses the number in the master's reply, not the one in its last status. A master that does not
    /// answer is asked again after its next status.
    void agree(Shard shard) throws IOException {
        try {
            agreeNow(shard);
        } catch (StatusRuntimeException unanswered) {
            events.note(shard.name() + " cannot agree on strict replication: " + unanswered.getStatus());
        } finally {
            agreedAtNs.put(shard.name(), clock.nowNs()); // older statuses of the master are ignored
        }
    }

    private void agreeNow(Shard shard) throws IOException {
        int replicas = ask(shard, shard.strictReplicas());
        if (replicas == shard.strictReplicas()) {
            return;
        }
        var outcome = group.propose(ControlEntry.newBuilder()
                .setStrict(StrictReplicas.newBuilder()
                        .setShard(shard.name())
                        .setEpoch(shard.epoch())
                        .setReplicas(replicas)));
        if (outcome.getAccepted()) {
            events.note(
                    replicas == 0
                            ? shard.name() + " no longer replicates strictly: writes can be lost in a failover"
                            : shard.name() + " replicates strictly: " + replicas + " of its replicas have each"
                                    + " acknowledged write, and an election needs "
                                    + (shard.nodes().size() - replicas) + " of its nodes");
            ask(shard, replicas);
        }
    }

    private int ask(Shard shard, int known) {
        var request = AgreeRequest.newBuilder().setStrictReplicas(known).addAllNodes(shard.nodeIds());
        var reply = channels.shard(shard.master(), ANSWER_MS_MAX).agree(request.build());
        toldNodes.put(shard.name(), shard.nodeIds());
        return reply.getStrictReplicas();
    }
}
