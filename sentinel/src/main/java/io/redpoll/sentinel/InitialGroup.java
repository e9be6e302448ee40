package io.redpoll.sentinel;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.config.SentinelConfig;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// What a sentinel knows about its group when it starts.
///
/// @param memberSupplier the founding members, or the members that an operator has assigned
/// @param leavingMembers members that this sentinel replaces, although they may still answer
/// @param currentMemberAddresses returns the addresses that the members may have now; only for [Origin#NODE]
/// @param knownSentinelAddresses addresses at which [discovery][io.redpoll.sentinel.discovery.GroupDiscovery] looks
///     for sentinels
public record InitialGroup(
        Origin memberSource,
        Members memberSupplier,
        List<HostAndPort> leavingMembers,
        Supplier<List<HostAndPort>> currentMemberAddresses,
        List<HostAndPort> knownSentinelAddresses,
        AddressSearch ownAddressSearch) {
    /// Whether no list names the members, so that the sentinels must find each other.
    boolean usesDiscovery() {
        return memberSource == Origin.DISCOVERY;
    }

    /// The source of the list of members.
    public enum Origin {
        /// There is no list: the sentinel begins as a group of one.
        DISCOVERY,

        /// `sentinel peers`.
        CONFIGURATION,

        /// An operator, who has assigned the sentinel to an existing group. Such a sentinel never creates a new group.
        OPERATOR,

        /// The node in which the sentinel is embedded.
        NODE
    }

    /// The members, this sentinel included.
    @FunctionalInterface
    public interface Members {
        /// Waits if an operator has not assigned them yet.
        List<HostAndPort> await() throws IOException, InterruptedException;
    }

    /// Finds the address at which others reach this sentinel.
    @FunctionalInterface
    public interface AddressSearch {
        AddressSearch NONE = (_, _, _) -> Optional.empty();

        /// Returns the address to announce; empty to keep the present one.
        ///
        /// @param memberHosts the hosts of the other members
        /// @param nodeHosts the hosts of the monitored nodes, the best hints first
        Optional<HostAndPort> find(HostAndPort currentAddress, List<String> memberHosts, List<String> nodeHosts);
    }

    public InitialGroup {
        leavingMembers = List.copyOf(leavingMembers);
        knownSentinelAddresses = List.copyOf(knownSentinelAddresses);
    }

    /// The group of a sentinel process that no operator has assigned to one.
    static InitialGroup fromConfig(SentinelConfig config, HostAndPort ownAddress) {
        if (config.configuredPeers().isEmpty()) {
            return new InitialGroup(
                    Origin.DISCOVERY,
                    () -> List.of(ownAddress),
                    List.of(),
                    List::of,
                    config.knownSentinels(),
                    (present, members, nodes) -> OwnAddress.findByProbingRoutes(config, present, members, nodes));
        }
        // Sorted, so that every sentinel has the same list.
        var configuredMembers = Stream.concat(config.configuredPeers().stream(), Stream.of(ownAddress))
                .distinct()
                .sorted(Comparator.comparing(HostAndPort::toString))
                .toList();
        return withListedMembers(Origin.CONFIGURATION, () -> configuredMembers, config.knownSentinels());
    }

    static InitialGroup withListedMembers(
            Origin origin, Members memberSupplier, List<HostAndPort> knownSentinelAddresses) {
        return new InitialGroup(
                origin, memberSupplier, List.of(), List::of, knownSentinelAddresses, AddressSearch.NONE);
    }
}
