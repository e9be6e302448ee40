package io.redpoll.sentinel.resp;

import io.redpoll.node.error.CommandException;
import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlOutcome;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.Unmonitor;
import io.redpoll.sentinel.raft.ControlGroup;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Runs SENTINEL MONITOR and REMOVE. Its methods block. Safe for use by any thread.
///
/// These commands change the whole group, but programs that were written for Redis send them to each sentinel in turn,
/// and expect OK from each. So a sentinel remembers which masters it would monitor if it were Redis Sentinel, and
/// reports an error only if Redis would.
final class MonitoredNames {
    private static final String DUPLICATE = "Duplicate master name";

    /// How many names are remembered that were removed through other sentinels.
    private static final int REMOVED_NAMES_MAX = 256;

    private final ControlGroup group;
    private final Set<String> own = ConcurrentHashMap.newKeySet();

    /// @param configured the names in the configuration file
    MonitoredNames(ControlGroup group, List<String> configured) {
        this.group = group;
        own.addAll(configured);
    }

    void monitor(Monitor master, int quorum) throws IOException {
        var name = master.getName();
        var entry = ControlEntry.newBuilder().setMonitor(master);
        var outcome = group.propose(entry);
        if (outcome.getReason().equals(DUPLICATE) && !own.contains(name)) {
            if (!isMonitored(master)) {
                group.propose(unmonitor(name));
                require(group.propose(entry));
            }
        } else {
            require(outcome);
        }
        var state = group.state();
        if (own.size() > state.shards().size() + REMOVED_NAMES_MAX) {
            own.removeIf(other -> state.shard(other).isEmpty());
        }
        own.add(name);
        var settings = Settings.newBuilder().setQuorum(quorum);
        require(group.propose(ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder().setName(name).setSettings(settings))));
    }

    /// Whether the group knows this address under this name.
    private boolean isMonitored(Monitor master) {
        return group.state().snapshot().getMonitoredList().stream()
                .filter(known -> known.getShard().getName().equals(master.getName()))
                .anyMatch(known -> known.getSeed().equals(master.getHost() + ":" + master.getPort())
                        || known.getNodesList().stream()
                                .anyMatch(node ->
                                        node.getHost().equals(master.getHost()) && node.getPort() == master.getPort()));
    }

    void remove(String name) throws IOException {
        var outcome = group.propose(unmonitor(name));
        if (!own.remove(name)) {
            require(outcome);
        }
    }

    private static ControlEntry.Builder unmonitor(String name) {
        return ControlEntry.newBuilder().setUnmonitor(Unmonitor.newBuilder().setName(name));
    }

    private static void require(ControlOutcome outcome) {
        if (!outcome.getAccepted()) {
            throw CommandException.error(outcome.getReason());
        }
    }
}
