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

    private static final long FRESH_NS = TimeUnit.SECONDS.toNanos(1);

    private final MonotonicClock clock;
    private final SuspendAwareClock time;
    private final Probes probes;
    private final Runnable onBreak;
    private final Function<String, Optional<String>> ownKey;
    private final Map<SentinelEntry, Other> others = new ConcurrentHashMap<>();

    private final class Other {
        final Heartbeat<OpinionsReply> heartbeat;
        volatile @Nullable Opinion last;

        Other(SentinelEntry sentinel) {
            heartbeat =
                    new Heartbeat<>(clock, time, listener -> probes.opinions(sentinel, listener), this::heard, onBreak);
        }

        private boolean heard(OpinionsReply reply) {
            var down = reply.getDownList().stream()
                    .flatMap(node -> ownKey.apply(node).stream())
                    .collect(Collectors.toSet());
            last = new Opinion(down, heartbeat.askedAtNs());
            return true;
        }
    }

    /// @param askedAtNs time of the request, because a slow reply may be out of date
    private record Opinion(Set<String> down, long askedAtNs) {}

    /// @param onBreak called when a connection fails, and when a sentinel has or may have crashed
    /// @param ownKey returns this sentinel's copy of a node's key, so that no text of a reply is kept; empty for a
    ///     node that it does not monitor
    Opinions(
            MonotonicClock clock,
            SuspendAwareClock time,
            Probes probes,
            Runnable onBreak,
            Function<String, Optional<String>> ownKey) {
        this.ownKey = ownKey;
        this.clock = clock;
        this.time = time;
        this.probes = probes;
        this.onBreak = onBreak;
    }

    /// Sets the other sentinels.
    void of(Collection<SentinelEntry> sentinels) {
        others.entrySet().removeIf(entry -> {
            boolean gone = !sentinels.contains(entry.getKey());
            if (gone) {
                entry.getValue().heartbeat.close();
            }
            return gone;
        });
        sentinels.forEach(sentinel -> others.computeIfAbsent(sentinel, Other::new));
    }

    /// Sends requests to all of them, if that is due.
    void tick(long periodNs) {
        others.values().forEach(other -> other.heartbeat.tick(periodNs));
    }

    /// The time since the request to which a sentinel last replied; −1 if it never did.
    long ageMs(String id) {
        return others.entrySet().stream()
                .filter(entry -> entry.getKey().getId().equals(id))
                .map(entry -> entry.getValue().last)
                .mapToLong(last -> last == null ? -1 : TimeUnit.NANOSECONDS.toMillis(clock.nowNs() - last.askedAtNs()))
                .findFirst()
                .orElse(-1);
    }

    /// Why another sentinel refuses this one; empty if it does not.
    String refusal(SentinelEntry sentinel) {
        var other = others.get(sentinel);
        return other == null ? "" : other.heartbeat.misconfiguration();
    }

    /// The sentinels whose processes have ended.
    List<SentinelEntry> crashed() {
        return others.entrySet().stream()
                .filter(entry -> entry.getValue().heartbeat.isGone())
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Whether a sentinel may have crashed, which will be known soon.
    boolean isSuspect() {
        return others.values().stream().anyMatch(other -> other.heartbeat.isSuspect());
    }

    /// How many of the others considered the node to be down within the last second.
    int against(String node) {
        return sentinelsWith(opinion -> opinion.down().contains(node)).size();
    }

    /// Which of the others considered the node to be up within the last second.
    List<SentinelEntry> reaching(String node) {
        return sentinelsWith(opinion -> !opinion.down().contains(node));
    }

    /// Whether this many are a majority of all sentinels.
    boolean isMajority(int count) {
        return 2 * count > others.size() + 1;
    }

    private List<SentinelEntry> sentinelsWith(Predicate<Opinion> condition) {
        long now = clock.nowNs();
        return others.entrySet().stream()
                .filter(entry -> {
                    var last = entry.getValue().last;
                    return last != null && now - last.askedAtNs() < FRESH_NS && condition.test(last);
                })
                .map(Map.Entry::getKey)
                .toList();
    }

    @Override
    public void close() {
        of(Set.of());
    }
}
