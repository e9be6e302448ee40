package io.redpoll.sentinel.health;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.OpinionsReply;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.Probes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Which nodes are down according to the other sentinels. The event loop sends the requests; any thread may read the
/// result.
final class Opinions implements AutoCloseable {

    private static final long OPINION_AGE_NS_MAX = TimeUnit.SECONDS.toNanos(1);

    private final MonotonicClock clock;
    private final SuspendAwareClock suspendAwareClock;
    private final Probes probeFactory;
    private final Runnable onConnectionFailure;
    private final Function<String, Optional<String>> nodeKeyCanonicalizer;
    private final Map<SentinelEntry, Other> otherSentinels = new ConcurrentHashMap<>();

    private final class Other {
        final Heartbeat<OpinionsReply> heartbeat;
        volatile @Nullable Opinion lastOpinion;

        Other(SentinelEntry sentinel) {
            heartbeat = new Heartbeat<>(
                    clock,
                    suspendAwareClock,
                    listener -> probeFactory.newOpinionsProbe(sentinel, listener),
                    this::recordOpinion,
                    onConnectionFailure);
        }

        private boolean recordOpinion(OpinionsReply reply) {
            var downNodeKeys = reply.getDownList().stream()
                    .flatMap(node -> nodeKeyCanonicalizer.apply(node).stream())
                    .collect(Collectors.toSet());
            lastOpinion = new Opinion(downNodeKeys, heartbeat.lastRequestAtNs());
            return true;
        }
    }

    /// @param requestedAtNs time of the request, because a slow reply may be out of date
    private record Opinion(Set<String> downNodeKeys, long requestedAtNs) {}

    /// @param onConnectionFailure called when a connection fails, and when a sentinel has or may have crashed
    /// @param nodeKeyCanonicalizer returns this sentinel's copy of a node's key, so that no text of a reply is
    ///     kept; empty for a node that it does not monitor
    Opinions(
            MonotonicClock clock,
            SuspendAwareClock suspendAwareClock,
            Probes probeFactory,
            Runnable onConnectionFailure,
            Function<String, Optional<String>> nodeKeyCanonicalizer) {
        this.nodeKeyCanonicalizer = nodeKeyCanonicalizer;
        this.clock = clock;
        this.suspendAwareClock = suspendAwareClock;
        this.probeFactory = probeFactory;
        this.onConnectionFailure = onConnectionFailure;
    }

    /// Sets the other sentinels.
    void setOtherSentinels(Collection<SentinelEntry> sentinels) {
        otherSentinels.entrySet().removeIf(entry -> {
            boolean isRemoved = !sentinels.contains(entry.getKey());
            if (isRemoved) {
                entry.getValue().heartbeat.close();
            }
            return isRemoved;
        });
        sentinels.forEach(sentinel -> otherSentinels.computeIfAbsent(sentinel, Other::new));
    }

    /// Sends requests to all of them, if that is due.
    void tick(long periodNs) {
        otherSentinels.values().forEach(other -> other.heartbeat.tick(periodNs));
    }

    /// The time since the request to which a sentinel last replied; −1 if it never did.
    long lastReplyAgeMs(String sentinelId) {
        return otherSentinels.entrySet().stream()
                .filter(entry -> entry.getKey().getId().equals(sentinelId))
                .map(entry -> entry.getValue().lastOpinion)
                .mapToLong(
                        last -> last == null ? -1 : TimeUnit.NANOSECONDS.toMillis(clock.nowNs() - last.requestedAtNs()))
                .findFirst()
                .orElse(-1);
    }

    /// Why another sentinel refuses this one; empty if it does not.
    String refusalReason(SentinelEntry sentinel) {
        var otherSentinel = otherSentinels.get(sentinel);
        return otherSentinel == null ? "" : otherSentinel.heartbeat.refusalReason();
    }

    /// The sentinels whose processes have ended.
    List<SentinelEntry> crashedSentinels() {
        return otherSentinels.entrySet().stream()
                .filter(entry -> entry.getValue().heartbeat.hasCrashed())
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Whether a sentinel may have crashed, which will be known soon.
    boolean mayAnySentinelHaveCrashed() {
        return otherSentinels.values().stream().anyMatch(other -> other.heartbeat.mayHaveCrashed());
    }

    /// How many of the others considered the node to be down within the last second.
    int against(String nodeKey) {
        return sentinelsWithOpinion(opinion -> opinion.downNodeKeys().contains(nodeKey))
                .size();
    }

    /// Which of the others considered the node to be up within the last second.
    List<SentinelEntry> sentinelsReaching(String nodeKey) {
        return sentinelsWithOpinion(opinion -> !opinion.downNodeKeys().contains(nodeKey));
    }

    /// Whether this many are a majority of all sentinels.
    boolean isMajority(int sentinelCount) {
        return 2 * sentinelCount > otherSentinels.size() + 1;
    }

    private List<SentinelEntry> sentinelsWithOpinion(Predicate<Opinion> condition) {
        long nowNs = clock.nowNs();
        return otherSentinels.entrySet().stream()
                .filter(entry -> {
                    var lastOpinion = entry.getValue().lastOpinion;
                    return lastOpinion != null
                            && nowNs - lastOpinion.requestedAtNs() < OPINION_AGE_NS_MAX
                            && condition.test(lastOpinion);
                })
                .map(Map.Entry::getKey)
                .toList();
    }

    @Override
    public void close() {
        setOtherSentinels(Set.of());
    }
}
