package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.config.SentinelConfig;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OwnAddressTest {
    @Test
    void ipv6AddressIsAnnouncedIfThereIsNoOther() {
        assertEquals("10.0.0.1", outward("fe80::1", "2001:db8::1", "10.0.0.1", "10.0.0.2"));
        assertEquals("2001:db8:0:0:0:0:0:1", outward("fe80::1", "2001:db8::1", "2001:db8::2"));
        assertEquals("127.0.0.1", outward("fe80::1"));
    }

    @Test
    void ownAddressComesFromTheRouteToTheFirstRealHost() throws Exception {
        var own = OwnAddress.chooseExternalAddress(NetworkInterface.networkInterfaces()
                .filter(network -> assertDoesNotThrow(() -> network.isUp() && !network.isLoopback()))
                .flatMap(NetworkInterface::inetAddresses)
                .toList());
        var hosts = List.of("127.0.0.1", own);
        var config = SentinelConfigs.of("--port 7");

        assertEquals(Optional.empty(), towards(config, List.of("127.0.0.1")));
        assertEquals(own, towards(config, hosts).map(HostAndPort::host).orElse("127.0.0.1"));
        assertEquals(
                Optional.of(new HostAndPort("name", 7)),
                towards(SentinelConfigs.of("--port 7 --sentinel announce-ip name"), hosts));
    }

    @Test
    void routeToRemoteMembersIsPreferredToRouteToMasters() {
        assertEquals("10.0.0.1", choose("172.17.0.1", List.of("10.0.0.2"), List.of("172.17.0.2")));
        assertEquals("10.0.0.1", choose("172.17.0.1", List.of("172.17.0.1"), List.of("10.0.0.2")));
        assertEquals("172.17.0.1", choose("10.0.0.1", List.of(), List.of("172.17.0.2")));
    }

    @Test
    void currentAddressIsKeptIfItReachesAnyMember() {
        var members = List.of("10.0.0.2", "172.17.0.2");

        assertEquals("172.17.0.1", choose("172.17.0.1", members, List.of()));
        assertEquals("10.0.0.1", choose("192.168.0.1", members, List.of()));
    }

    /// This machine has the first address of each network.
    private static String choose(String present, List<String> members, List<String> nodes) {
        return OwnAddress.chooseSourceHost(present, members, nodes, host -> {
                    var source = host.replaceFirst("\\d+$", "1");
                    return Optional.of(new OwnAddress.Route(source, !source.equals(host)));
                })
                .orElseThrow();
    }

    private static Optional<HostAndPort> towards(SentinelConfig config, List<String> nodes) {
        return OwnAddress.findByProbingRoutes(config, new HostAndPort("127.0.0.1", 7), List.of(), nodes);
    }

    private static String outward(String... addresses) {
        return OwnAddress.chooseExternalAddress(
                Stream.of(addresses).map(InetAddress::ofLiteral).toList());
    }
}
