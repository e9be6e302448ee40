package io.redpoll.sentinel.discovery;

import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;

/// Decides which addresses a [Survey] asks first, because it may have no time for all. Used by one thread at a time.
///
/// Addresses take turns, so dead ones delay a new sentinel only once. Announced and configured addresses alternate, so
/// forged hello messages cannot crowd out the configured ones.
final class SurveyOrder {
    private static final int TRACKED_ADDRESSES_MAX = 256;

    /// The number of the last request to each address, oldest first.
    private final SequencedMap<HostAndPort, Long> lastRequestNumbers = new LinkedHashMap<>();

    private long requestCount;

    List<HostAndPort> prioritize(Collection<HostAndPort> announced, Collection<HostAndPort> configured) {
        var first = longestWaitingFirst(announced);
        var second = longestWaitingFirst(configured);
        var order = new LinkedHashSet<HostAndPort>();
        for (int i = 0; i < Math.max(first.size(), second.size()); i++) {
            if (i < first.size()) {
                order.add(first.get(i));
            }
            if (i < second.size()) {
                order.add(second.get(i));
            }
        }
        return List.copyOf(order);
    }

    private List<HostAndPort> longestWaitingFirst(Collection<HostAndPort> addresses) {
        var sorted = new ArrayList<>(addresses);
        sorted.sort(Comparator.comparing(address -> lastRequestNumbers.getOrDefault(address, 0L)));
        return sorted;
    }

    void recordRequest(HostAndPort address) {
        lastRequestNumbers.putLast(address, ++requestCount);
        if (lastRequestNumbers.size() > TRACKED_ADDRESSES_MAX) {
            lastRequestNumbers.pollFirstEntry();
        }
    }
}
