package io.redpoll.sentinel;

import io.redpoll.platform.net.BindAddresses;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.config.SentinelConfig;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/// Finds the address at which other sentinels reach this one.
final class OwnAddress {
    private static final int ROUTE_PROBE_PORT = 6379;

    private OwnAddress() {}

    /// The announced address; otherwise the configured peer that is on this machine; otherwise a guess.
    static HostAndPort resolve(SentinelConfig config) throws SocketException {
        int port = config.announcePort() > 0 ? config.announcePort() : config.peerPort();
        var announcedHost = config.announceHost();
        if (announcedHost != null) {
            return new HostAndPort(announcedHost, port);
        }
        for (var peer : config.configuredPeers()) {
            if (peer.port() == port && isThisMachine(peer.host())) {
                return peer;
            }
        }
        return new HostAndPort(guessHost(config), port);
    }

    /// The announced address if there is one. Otherwise `contactedHost`, at which an operator has reached this
    /// sentinel, unless that is a loopback address and some of the other sentinels are on other machines.
    ///
    /// @param otherSentinels the sentinels that must reach this one
    static HostAndPort resolve(SentinelConfig config, String contactedHost, List<HostAndPort> otherSentinels)
            throws SocketException {
        int port = config.announcePort() > 0 ? config.announcePort() : config.peerPort();
        var announcedHost = config.announceHost();
        if (announcedHost != null) {
            return new HostAndPort(announcedHost, port);
        }
        boolean isReachableByOthers =
                !isLoopback(contactedHost) || otherSentinels.stream().allMatch(other -> isLoopback(other.host()));
        return new HostAndPort(isReachableByOthers ? contactedHost : findExternalAddress(), port);
    }

    /// The address from which this machine reaches the other members, or else the first of `nodeHosts` that is not
    /// a loopback address, unless `sentinel announce-ip` or `bind` rule that out. Empty if there is no such host.
    ///
    /// Members come first, because a master may be on a network that they cannot reach, such as a Docker bridge.
    ///
    /// @param currentAddress stays if it leads to any member. Otherwise members could swap networks for ever
    static Optional<HostAndPort> findByProbingRoutes(
            SentinelConfig config, HostAndPort currentAddress, List<String> memberHosts, List<String> nodeHosts) {
        long deadlineNs = System.nanoTime() + HostLookups.STARTUP_LOOKUPS_NS_MAX;
        int port = config.announcePort() > 0 ? config.announcePort() : config.peerPort();
        return Optional.ofNullable(config.announceHost())
                .or(() -> chooseSourceHost(
                        currentAddress.host(), memberHosts, nodeHosts, host -> probeRoute(config, host, deadlineNs)))
                .map(host -> new HostAndPort(host, port));
    }

    /// @param sourceAddress the address at which the destination reaches this sentinel
    /// @param isRemote whether the destination is another machine
    record Route(String sourceAddress, boolean isRemote) {}

    /// Asks for as few routes as possible, because each may need a name lookup.
    static Optional<String> chooseSourceHost(
            String currentHost,
            List<String> memberHosts,
            List<String> nodeHosts,
            Function<String, Optional<Route>> routeProbe) {
        var firstRemoteSource = Optional.<String>empty();
        for (var member : memberHosts) {
            var sourceAddress = routeProbe.apply(member).filter(Route::isRemote).map(Route::sourceAddress);
            if (sourceAddress.filter(currentHost::equals).isPresent()) {
                return sourceAddress;
            }
            firstRemoteSource = firstRemoteSource.or(() -> sourceAddress);
        }
        return firstRemoteSource.or(() -> Stream.concat(nodeHosts.stream(), memberHosts.stream())
                .flatMap(host -> routeProbe.apply(host).stream())
                .map(Route::sourceAddress)
                .findFirst());
    }

    /// Connecting a datagram socket sends nothing, so this also works if the host is down.
    private static Optional<Route> probeRoute(SentinelConfig config, String host, long deadlineNs) {
        int timeoutMs = (int) TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime());
        try (var socket = new DatagramSocket()) {
            var destination = HostLookups.FOR_KNOWN_HOSTS.resolve(host, ROUTE_PROBE_PORT, Math.max(0, timeoutMs));
            socket.connect(destination);
            var sourceAddress = socket.getLocalAddress();
            if (sourceAddress.isLoopbackAddress() || sourceAddress.isAnyLocalAddress() || needsScopeId(sourceAddress)) {
                return Optional.empty();
            }
            return restrictToBindAddresses(config, withoutScopeId(sourceAddress.getHostAddress()))
                    .map(address -> new Route(address, !sourceAddress.equals(destination.getAddress())));
        } catch (IOException noRoute) {
            return Optional.empty();
        }
    }

    /// Whether other machines can use an address only with the name of their own interface.
    private static boolean needsScopeId(InetAddress address) {
        return address instanceof Inet6Address && address.isLinkLocalAddress();
    }

    private static Optional<String> restrictToBindAddresses(SentinelConfig config, String sourceAddress) {
        var boundHosts = BindAddresses.reachableHosts(config.bindAddresses());
        return boundHosts.contains(sourceAddress) || boundHosts.contains("0.0.0.0") || boundHosts.contains("::")
                ? Optional.of(sourceAddress)
                : boundHosts.stream().filter(host -> !isLoopback(host)).findFirst();
    }

    private static boolean isLoopback(String host) {
        return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
    }

    /// Whether a host is this machine. If the name resolves to several addresses, one local address is enough.
    static boolean isThisMachine(String host) throws SocketException {
        for (var address : addressesOf(host)) {
            if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
                return true;
            }
        }
        return false;
    }

    private static List<InetAddress> addressesOf(String host) {
        try {
            return HostLookups.FOR_KNOWN_HOSTS.resolve(host);
        } catch (IOException notStartedYet) {
            return List.of();
        }
    }

    /// Guesses the address at which others reach this machine: the first specific address in `bind`. Without one, it is
    /// the loopback address if all others are on this machine, and otherwise an external address.
    private static String guessHost(SentinelConfig config) throws SocketException {
        var boundHost = BindAddresses.reachableHosts(config.bindAddresses()).stream()
                .filter(address -> !address.equals("0.0.0.0") && !address.startsWith("::"))
                .findFirst();
        if (boundHost.isPresent()) {
            return boundHost.get();
        }
        return areAllOthersOnLoopback(config) ? "127.0.0.1" : findExternalAddress();
    }

    /// Whether all configured masters and sentinels are named by a loopback address.
    static boolean areAllOthersOnLoopback(SentinelConfig config) {
        var masterHosts = config.masters().stream().flatMap(master -> {
            var address = master.address();
            return address == null ? Stream.<String>empty() : Stream.of(address.host());
        });
        return Stream.concat(masterHosts, config.configuredPeers().stream().map(HostAndPort::host))
                .allMatch(OwnAddress::isLoopback);
    }

    private static String findExternalAddress() throws SocketException {
        var addresses = new ArrayList<InetAddress>();
        for (var networkInterface : NetworkInterface.networkInterfaces().toList()) {
            if (!networkInterface.isLoopback() && networkInterface.isUp()) {
                networkInterface.inetAddresses().forEach(addresses::add);
            }
        }
        return chooseExternalAddress(addresses);
    }

    /// The first IPv4 address, or else the first IPv6 address that other machines can use; loopback if there is none.
    ///
    /// @param addresses the addresses of this machine, without loopback addresses
    static String chooseExternalAddress(List<InetAddress> addresses) {
        return addresses.stream()
                .filter(address -> !needsScopeId(address))
                .min(Comparator.comparing(address -> address instanceof Inet6Address))
                .map(address -> withoutScopeId(address.getHostAddress()))
                .orElse("127.0.0.1");
    }

    /// Java appends the name of the interface: `2001:db8::1%eth0`.
    private static String withoutScopeId(String address) {
        int scopeSeparatorIndex = address.indexOf('%');
        return scopeSeparatorIndex < 0 ? address : address.substring(0, scopeSeparatorIndex);
    }
}
