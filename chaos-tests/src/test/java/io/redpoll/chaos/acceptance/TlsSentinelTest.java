package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// A master, a replica and a sentinel that only have TLS ports, and require certificates of each other.
@ExtendWith(ServersOfATest.class)
@Needs(CLUSTER)
@Rotates
class TlsSentinelTest {
    @Test
    void aMasterThatOnlyServesTlsIsReplaced(LocalServers servers) throws Exception {
        var authority = new TestAuthority(servers.directory(), "authority");
        var master = add(servers, authority, ClusterServer.Kind.NODE);
        var replica =
                add(servers, authority, ClusterServer.Kind.NODE, "--replicaof", master.host(), "" + master.port());
        var sentinel = add(
                servers,
                authority,
                ClusterServer.Kind.SENTINEL,
                "--sentinel",
                "monitor",
                "mymaster",
                master.host(),
                "" + master.port(),
                "1",
                "--sentinel",
                "down-after-milliseconds",
                "mymaster",
                "1000");
        for (var server : List.of(master, replica, sentinel)) {
            servers.server(server).start();
        }
        await(authority, sentinel, "SENTINEL replicas mymaster", "$127.0.0.1:" + replica.port());
        await(authority, replica, "INFO replication", "master_link_status:up");
        servers.server(master).kill();
        await(authority, sentinel, "SENTINEL get-master-addr-by-name mymaster", "$" + replica.port());
        await(authority, replica, "SET key value", "+OK");
    }

    private static ClusterServer add(
            LocalServers servers, TestAuthority authority, ClusterServer.Kind kind, String... more) {
        var server = servers.member(kind);
        var own = authority.issue(server.name());
        var command = new ArrayList<>(List.of(
                kind == ClusterServer.Kind.NODE ? Programs.node() : Programs.sentinel(),
                "--port",
                "0",
                "--tls-port",
                "" + server.port(),
                "--bind",
                server.host(),
                "--dir",
                servers.home(server).toString(),
                "--tls-replication",
                "yes",
                "--tls-cert-file",
                own.certificate().toString(),
                "--tls-key-file",
                own.key().toString(),
                "--tls-ca-cert-file",
                authority.certificate().toString()));
        command.addAll(List.of(more));
        servers.add(server, command);
        return server;
    }

    private static void await(TestAuthority authority, ClusterServer server, String command, String part) {
        Await.until(command + " at " + server + " has " + part, LocalServers.START, () -> {
            try (var client = connect(authority, server)) {
                return client.ask(command).contains(part);
            }
        });
    }

    private static RespClient connect(TestAuthority authority, ClusterServer server) throws IOException {
        return new RespClient(authority
                .clientContext(authority.issue("client"))
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), server.port()));
    }
}
