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
    private final SequencedMap<HostAndPort, Long> lastRequestNumberByAddress = new LinkedHashMap<>();

    private long requestCount;

    List<HostAndPort> prioritize(
            Collection<HostAndPort> announcedAddresses, Collection<HostAndPort> configuredAddresses) {
        var sortedAnnounced = leastRecentlyAskedFirst(announcedAddresses);
        var sortedConfigured = leastRecentlyAskedFirst(configuredAddresses);
        var interleaved = new LinkedHashSet<HostAndPort>();
        for (int i = 0; i < Math.max(sortedAnnounced.size(), sortedConfigured.size()); i++) {
            if (i < sortedAnnounced.size()) {
                interleaved.add(sortedAnnounced.get(i));
            }
            if (i < sortedConfigured.size()) {
                interleaved.add(sortedConfigured.get(i));
            }
        }
        return List.copyOf(interleaved);
    }

    private List<HostAndPort> leastRecentlyAskedFirst(Collection<HostAndPort> addresses) {
        var sorted = new ArrayList<>(addresses);
        sorted.sort(Comparator.comparing(address -> lastRequestNumberByAddress.getOrDefault(address, 0L)));
        return sorted;
    }

    void recordRequest(HostAndPort address) {
        lastRequestNumberByAddress.putLast(address, ++requestCount);
        if (lastRequestNumberByAddress.size() > TRACKED_ADDRESSES_MAX) {
            lastRequestNumberByAddress.pollFirstEntry();
        }
    }
}
