package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.testing.Ports;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Machines and clusters with IPv6 only.
@EnabledIf(value = "hasIpv6", disabledReason = "this machine has no IPv6")
class Ipv6Test {
    static boolean hasIpv6() throws IOException {
        return NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .anyMatch(address -> address.getHostAddress().startsWith("0:0:0:0:0:0:0:1"));
    }

    /// The ports for clients and for health checks.
    @Test
    void allPortsListenOnIpv6ByDefault() throws IOException {
        var loopback = new byte[16];
        loopback[15] = 1;
        var host = InetAddress.getByAddress(loopback);
        int metrics = Ports.take();
        try (var node = TestServers.startEverywhere(
                "--requirepass", "hush", "--metrics-port", "" + metrics, "--metrics-bind", "*")) {
            for (int port : List.of(node.port(), metrics)) {
                assertDoesNotThrow(() -> new Socket(host, port).close(), "port " + port);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0 ::", ":: 0.0.0.0", "* ::*", "0.0.0.0 ::1", "127.0.0.1 ::", "127.0.0.1 -::*"})
    void bindAcceptsIpv4AndIpv6Addresses(String bind) {
        try (var node = TestServers.startEverywhere("--requirepass", "hush", "--bind", bind)) {
            for (var host : List.of("127.0.0.1", "::1")) {
                assertDoesNotThrow(() -> new Socket(InetAddress.ofLiteral(host), node.port()).close(), host);
            }
        }
    }

    /// A firewall may have rules for only one of the protocols.
    @ParameterizedTest
    @CsvSource({"0.0.0.0, ::1", "*, ::1", "::, 127.0.0.1"})
    void wildcardBindOfOneIpVersionDoesNotListenOnTheOther(String bind, String other) {
        try (var node = TestServers.startEverywhere("--requirepass", "hush", "--bind", bind)) {
            assertThrows(ConnectException.class, () -> new Socket(InetAddress.ofLiteral(other), node.port()).close());
        }
    }
}
