package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// A node behaves the same on a host with another language.
@ExtendWith(ServersOfATest.class)
@Needs(OTHER_PROGRAMS)
@Rotates
class HostLocaleTest {
    @Test
    void systemErrorsAreRecognizedInGerman(LocalServers servers) throws IOException {
        try (var taken = new ServerSocket(0)) {
            var node = start(servers, "de_DE", "--metrics-port", "" + taken.getLocalPort());
            assertEquals("PONG", Wire.ask(node, "PING"));
        }
    }

    @Test
    void replicasAreListedWithAsciiDigitsInPersian(LocalServers servers) throws IOException {
        var node = start(servers, "fa_IR");
        try (var replica = new Wire(node)) {
            assertEquals("OK", replica.ask("REPLCONF", "listening-port", "1234"));
            assertTrue(replica.text("PSYNC", "?", "-1").startsWith("FULLRESYNC"));
            var info = String.valueOf(Wire.ask(node, "INFO", "replication"));
            assertTrue(info.contains("port=1234,"), info);
        }
    }

    private static ClusterServer start(LocalServers servers, String language, String... options) throws IOException {
        var locale = language + ".UTF-8";
        var compiled = servers.directory().resolve(locale).toString();
        var outcome = Programs.run(LocalServers.START, "localedef", "-i", language, "-f", "UTF-8", compiled);
        assertEquals(0, outcome.code(), outcome.output());

        var node = servers.member(Kind.NODE);
        var command = new ArrayList<>(List.of("env", "LOCPATH=" + servers.directory(), "LC_ALL=" + locale));
        command.addAll(List.of(Programs.node(), "--port", "" + node.port()));
        command.addAll(List.of("--dir", servers.home(node).toString()));
        command.addAll(List.of(options));
        servers.add(node, command);
        servers.start();
        return node;
    }
}
