package io.redpoll.chaos.cluster;

import io.redpoll.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// A cluster of real servers for tests with faults. The implementations run servers as processes or in containers.
///
/// [#close()] stops everything, also after a failed test. Used by one thread, except for [#nodes()], [#sentinels()] and
/// other methods that only read.
public interface ClusterUnderTest extends AutoCloseable {
    /// The secret of every cluster in these tests.
    String SECRET = "known to all processes of the cluster";

    /// The options of every node, without the secret.
    ///
    /// @param options additional options, which take precedence
    static List<String> nodeOptions(List<ClusterServer> sentinels, String... options) {
        var all = new ArrayList<>(List.of("--cluster-enabled", "yes", "--appendonly", "yes"));
        all.addAll(List.of(options));
        all.add("--cluster-sentinels");
        sentinels.forEach(sentinel -> all.add(sentinel.address()));
        return all;
    }

    /// Starts every server and creates the cluster; returns when it [is healthy][#awaitHealth(Duration)].
    void start() throws IOException, InterruptedException;

    List<ClusterServer> nodes();

    List<ClusterServer> sentinels();

    /// Kills a server by SIGKILL. Returns when the process has ended.
    void kill(ClusterServer member) throws InterruptedException;

    /// Stops a server by SIGTERM, and returns its exit code.
    ///
    /// @throws AssertionError if it has not ended within the time
    int terminate(ClusterServer member, Duration within) throws InterruptedException;

    /// Starts a stopped server with its existing data; returns when it answers.
    void restart(ClusterServer member) throws IOException, InterruptedException;

    /// Empties the data directory of a stopped server, as after the replacement of a disk. Its configuration stays.
    void loseData(ClusterServer member) throws IOException;

    boolean isAlive(ClusterServer member);

    /// The master of a slot, according to any node that answers.
    default ClusterServer masterOf(int slot) {
        return new ClusterState(this).masterOf(slot);
    }

    /// All masters, in the order of their slots.
    default List<ClusterServer> masters() {
        return new ClusterState(this).masters();
    }

    /// The replicas of a master.
    default List<ClusterServer> replicasOf(ClusterServer master) {
        return new ClusterState(this).replicasOf(master);
    }

    /// Waits until every server answers, all slots are served, and all nodes agree on the masters and have their
    /// replication links up.
    ///
    /// @throws AssertionError with a description of the problem after the timeout
    default void awaitHealth(Duration within) {
        Await.untilNothingMissing(within, new ClusterState(this)::missingForHealth);
    }

    /// Runs cluster-cli with these arguments and the addresses of the sentinels.
    Programs.Outcome cli(String... words);

    /// The log of a server.
    String log(ClusterServer member) throws IOException;

    /// Stops all servers. [RunDirectories] decides whether their logs and data are kept.
    @Override
    void close();
}
