package io.redpoll.chaos.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Machines;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/// Faults for a cluster of one master, two replicas and three sentinels, while clients use it.
///
/// Each fault is repaired before it returns. If the shard can work in spite of a fault, the repair waits until it does.
record ShardFaults(LocalProcesses cluster, Workloads workloads, Random random) {
    private static final Duration WAIT_MAX = Duration.ofSeconds(60);
    private static final int STALLS = 3;
    private static final int STALL_MS_MAX = 1500;

    /// One kind of fault.
    record Fault(String name, Injection injection) {
        @Override
        public String toString() {
            return name;
        }
    }

    @FunctionalInterface
    interface Injection {
        void run(ClusterServer master) throws Exception;
    }

    List<Fault> ofProcesses() {
        return List.of(
                new Fault("master killed", master -> {
                    cluster.kill(master);
                    awaitReplacement(master);
                    cluster.restart(master);
                }),
                new Fault("master paused", master -> {
                    cluster.pause(master);
                    awaitReplacement(master);
                    cluster.resume(master);
                }),
                new Fault("replica killed", master -> {
                    var replica = anyReplica(master);
                    cluster.kill(replica);
                    workloads.awaitAnswersOf(cluster.nodes());
                    cluster.restart(replica);
                }),
                new Fault("master stopped", master -> {
                    cluster.terminate(master, WAIT_MAX);
                    awaitReplacement(master);
                    cluster.restart(master);
                }),
                new Fault("master restarted at once", master -> {
                    cluster.kill(master);
                    cluster.restart(master); // before or after another node is the master
                }),
                new Fault("replica removed and added again", master -> {
                    var replica = anyReplica(master);
                    Await.until(
                            replica + " is removed",
                            WAIT_MAX,
                            () -> "OK".equals(Wire.ask(replica, "CLUSTER", "RESET")));
                    workloads.awaitAnswersOf(List.of(master));
                    assertEquals("OK", Wire.ask(master, "CLUSTER", "MEET", replica.host(), "" + replica.port()));
                    var masterId = id(master);
                    Await.until(
                            replica + " is added",
                            WAIT_MAX,
                            () -> "OK".equals(Wire.ask(replica, "CLUSTER", "REPLICATE", masterId)));
                }),
                new Fault("master's directory lost", master -> {
                    cluster.kill(master);
                    cluster.loseData(master);
                    cluster.restart(master);
                    awaitReplacement(master);
                }));
    }

    List<Fault> ofNetwork(Machines machines) {
        var network = machines.network();
        Injection healAfterFailover = master -> {
            awaitReplacement(master);
            network.heal();
        };
        return List.of(
                new Fault("master isolated", master -> {
                    network.partition(List.of(master), allExcept(List.of(master)));
                    healAfterFailover.run(master);
                }),
                new Fault("master cannot send", master -> {
                    network.drop(List.of(master), allExcept(List.of(master)));
                    healAfterFailover.run(master);
                }),
                new Fault("master cannot receive", master -> {
                    network.drop(allExcept(List.of(master)), List.of(master));
                    healAfterFailover.run(master);
                }),
                new Fault("master isolated with a sentinel", master -> {
                    var minority = List.of(master, any(cluster.sentinels()));
                    network.partition(minority, allExcept(minority));
                    healAfterFailover.run(master);
                }),
                new Fault("master cut off from sentinels", master -> {
                    network.partition(List.of(master), cluster.sentinels());
                    healAfterFailover.run(master);
                }),
                new Fault("master killed, a replica behind", master -> {
                    network.partition(List.of(master), List.of(anyReplica(master)));
                    workloads.awaitAnswersOf(cluster.nodes());
                    cluster.kill(master);
                    healAfterFailover.run(master);
                    cluster.restart(master);
                }),
                new Fault("replica removed during a partition", master -> {
                    var leaving = replicas(master).getFirst();
                    var other = replicas(master).getLast();
                    var id = id(leaving);
                    var minority = List.of(master, leaving);
                    network.partition(List.of(leaving), allExcept(minority));
                    Await.until(leaving + " is down", WAIT_MAX, () -> isDown(id, other));
                    network.partition(minority, allExcept(minority));
                    assertInstanceOf(Wire.Failure.class, Wire.ask(other, "CLUSTER", "FORGET", id));
                    workloads.awaitAnswersOf(List.of(master));
                    network.heal();
                }),
                new Fault("all addresses changed", master -> {
                    killAll();
                    machines.changeAddresses();
                    cluster.restartAll();
                }));
    }

    List<Fault> ofDisks(Machines machines) {
        return List.of(
                new Fault("master's disk fails", master -> {
                    machines.disk(master).fail();
                    Await.until(master + " ends by itself", WAIT_MAX, () -> !cluster.isAlive(master));
                    awaitReplacement(master);
                    machines.disk(master).repair();
                    cluster.restart(master);
                }),
                new Fault("slow disks, then master killed", master -> {
                    for (int i = 0; i < STALLS; i++) {
                        var disk = machines.disk(any(cluster.nodes()));
                        disk.stall();
                        ClientThreads.pause(Duration.ofMillis(random.nextInt(STALL_MS_MAX)));
                        disk.resume();
                    }
                    cluster.kill(master);
                    awaitReplacement(master);
                    cluster.restart(master);
                }));
    }

    Fault powerFailure(Machines machines) {
        return new Fault("power failure of all machines", master -> {
            var all = allExcept(List.of());
            all.forEach(cluster::pause); // so that all stop at nearly the same moment
            all.forEach(server -> machines.disk(server).fail());
            killAll();
            all.forEach(server -> machines.disk(server).repair());
            cluster.restartAll();
        });
    }

    private static String id(ClusterServer node) throws IOException {
        return String.valueOf(Wire.ask(node, "CLUSTER", "MYID"));
    }

    private static boolean isDown(String id, ClusterServer asked) throws IOException {
        return String.valueOf(Wire.ask(asked, "CLUSTER", "NODES"))
                .lines()
                .anyMatch(line -> line.startsWith(id) && line.contains("fail"));
    }

    private void killAll() throws InterruptedException {
        for (var server : allExcept(List.of())) {
            cluster.kill(server);
        }
    }

    private void awaitReplacement(ClusterServer master) {
        workloads.awaitAnswersOf(replicas(master));
    }

    /// Waits until the shard can survive the next fault: both replicas have all data on their disks.
    void awaitRecovery() {
        Await.untilNothingMissing(WAIT_MAX, () -> {
            try (var wire = new Wire(cluster.masterOf(0))) {
                var replies = Arrays.asList(wire.ask("SET", "recovered", "yes"), wire.ask("WAITAOF", "1", "2", "1000"));
                return replies.equals(List.of("OK", List.of(1L, 2L))) ? null : "SET and WAITAOF reply " + replies;
            }
        });
        cluster.awaitHealth(WAIT_MAX);
    }

    private List<ClusterServer> replicas(ClusterServer master) {
        return cluster.nodes().stream().filter(node -> !node.equals(master)).toList();
    }

    private ClusterServer anyReplica(ClusterServer master) {
        return any(replicas(master));
    }

    private ClusterServer any(List<ClusterServer> servers) {
        return servers.get(random.nextInt(servers.size()));
    }

    private List<ClusterServer> allExcept(List<ClusterServer> some) {
        return Stream.concat(cluster.nodes().stream(), cluster.sentinels().stream())
                .filter(server -> !some.contains(server))
                .toList();
    }
}
