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
    private static final String DUPLICATE_NAME_ERROR = "Duplicate master name";

    /// How many names are remembered that were removed through other sentinels.
    private static final int STALE_NAMES_MAX = 256;

    private final ControlGroup group;
    private final Set<String> locallyAddedNames = ConcurrentHashMap.newKeySet();

    /// @param configuredNames the names in the configuration file
    MonitoredNames(ControlGroup group, List<String> configuredNames) {
        this.group = group;
        locallyAddedNames.addAll(configuredNames);
    }

    void startMonitoring(Monitor monitorRequest, int quorum) throws IOException {
        var name = monitorRequest.getName();
        var entry = ControlEntry.newBuilder().setMonitor(monitorRequest);
        var outcome = group.commitAndAwaitApplied(entry);
        if (outcome.getReason().equals(DUPLICATE_NAME_ERROR) && !locallyAddedNames.contains(name)) {
            if (!isMonitoredAtSameAddress(monitorRequest)) {
                group.commitAndAwaitApplied(unmonitorEntry(name));
                requireAccepted(group.commitAndAwaitApplied(entry));
            }
        } else {
            requireAccepted(outcome);
        }
        var state = group.state();
        if (locallyAddedNames.size() > state.shards().size() + STALE_NAMES_MAX) {
            locallyAddedNames.removeIf(other -> state.shard(other).isEmpty());
        }
        locallyAddedNames.add(name);
        var settings = Settings.newBuilder().setQuorum(quorum);
        requireAccepted(group.commitAndAwaitApplied(ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder().setName(name).setSettings(settings))));
    }

    /// Whether the group knows this address under this name.
    private boolean isMonitoredAtSameAddress(Monitor monitorRequest) {
        return group.state().snapshot().getMonitoredList().stream()
                .filter(known -> known.getShard().getName().equals(monitorRequest.getName()))
                .anyMatch(known -> known.getSeed().equals(monitorRequest.getHost() + ":" + monitorRequest.getPort())
                        || known.getNodesList().stream()
                                .anyMatch(node -> node.getHost().equals(monitorRequest.getHost())
                                        && node.getPort() == monitorRequest.getPort()));
    }

    void stopMonitoring(String name) throws IOException {
        var outcome = group.commitAndAwaitApplied(unmonitorEntry(name));
        if (!locallyAddedNames.remove(name)) {
            requireAccepted(outcome);
        }
    }

    private static ControlEntry.Builder unmonitorEntry(String name) {
        return ControlEntry.newBuilder().setUnmonitor(Unmonitor.newBuilder().setName(name));
    }

    private static void requireAccepted(ControlOutcome outcome) {
        if (!outcome.getAccepted()) {
            throw CommandException.error(outcome.getReason());
        }
    }
}
