package io.redpoll.chaos.acceptance;

import static io.redpoll.chaos.cluster.Installation.Software.REDIS;
import static io.redpoll.chaos.cluster.Installation.Software.REDPOLL;
import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static io.redpoll.testing.Need.REAL_SERVER;
import static io.redpoll.testing.Need.ROOT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Installation;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The steps in docs/migrating.md from Redis with Redis Sentinel to Redpoll. Only the programs change: they get the
/// files as Redis has left them, and one client runs all the time.
@Needs({CLUSTER, REAL_SERVER, OTHER_PROGRAMS, ROOT})
@Rotates
class MoveFromRedisTest {
    private static final List<Integer> HOSTS = List.of(0, 1, 2);
    private static final String NODE = "exec redis-server redis.conf";
    private static final String SENTINEL = "exec redis-sentinel sentinel.conf";

    @Test
    void failoverWorksWhileRedisNodesAndSentinelsAreReplaced() throws IOException {
        try (var installation = new Installation("MoveFromRedisTest", HOSTS.size(), Installation.CLIENT_PORTS)) {
            var administrator = new Administrator(installation, "--pass secret", "");
            startRedis(installation, administrator);
            administrator.node(0).require("SET origin Redis");

            for (int replica : List.of(1, 2)) {
                replaceReplica(installation, administrator, replica);
            }
            administrator.sentinel(0).await("SENTINEL FAILOVER mymaster", "^OK");
            int master = administrator.awaitApplication(List.of(1, 2));
            awaitReplicas(administrator, master);
            replaceReplica(installation, administrator, 0);
            awaitReplicas(administrator, master);

            int killed = administrator.killMaster(HOSTS);
            var survivors = HOSTS.stream().filter(host -> host != killed).toList();
            master = administrator.awaitApplication(survivors);
            installation.start(killed, REDPOLL, NODE);
            awaitReplicas(administrator, master);

            HOSTS.forEach(host -> administrator.sentinel(host).stop("TERM"));
            for (int host : HOSTS) {
                installation.start(host, REDPOLL, SENTINEL);
            }
            awaitReplicas(administrator, master);
            assertEquals(master, administrator.killMaster(HOSTS));
            assertEquals("Redis", administrator.node(killed).ask("GET origin"));
        }
    }

    private static void startRedis(Installation installation, Administrator administrator) throws IOException {
        var master = installation.address(0) + " " + Installation.NODE_PORT;
        for (int host : HOSTS) {
            Files.writeString(installation.home(host).resolve("redis.conf"), """
                    requirepass secret
                    masterauth secret
                    repl-diskless-sync-delay 0
                    %s
                    """.formatted(
                            host == 0 ? "" : "replicaof " + master));
            installation.start(host, REDIS, NODE);
        }
        administrator.node(0).await("INFO replication", "connected_slaves:2");
        for (int host : HOSTS) {
            Files.writeString(installation.home(host).resolve("sentinel.conf"), """
                    sentinel monitor mymaster %s 2
                    sentinel auth-pass mymaster secret
                    sentinel down-after-milliseconds mymaster 2000
                    sentinel failover-timeout mymaster 5000
                    """.formatted(master));
            installation.start(host, REDIS, SENTINEL);
        }
        for (int host : HOSTS) {
            // Otherwise Redis Sentinel takes up to ten seconds to notice each step.
            administrator.sentinel(host).await("SENTINEL DEBUG info-period 500 publish-period 500", "^OK");
        }
        administrator.startApplication("--pass secret --master mymaster", HOSTS, Installation.SENTINEL_PORT);
        administrator.awaitSentinels(HOSTS, "mymaster", 2);
    }

    private static void replaceReplica(Installation installation, Administrator administrator, int host)
            throws IOException {
        administrator.node(host).stop("TERM");
        installation.start(host, REDPOLL, NODE);
        administrator.node(host).await("INFO replication", "master_link_status:up");
    }

    /// Waits until both other nodes follow the master, and all sentinels know that.
    private static void awaitReplicas(Administrator administrator, int master) {
        administrator.node(master).await("INFO replication", "(?s)(state=online.*){2}");
        administrator.awaitSentinels(HOSTS, "mymaster", 2);
    }
}
