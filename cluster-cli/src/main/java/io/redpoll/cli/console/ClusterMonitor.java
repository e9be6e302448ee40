package io.redpoll.cli.console;

import io.redpoll.cli.activity.ActivityReader;
import io.redpoll.cli.activity.ActivityStats;
import io.redpoll.cli.activity.Metric;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.status.Checkup;
import io.redpoll.cli.status.ClusterJson;
import io.redpoll.cli.status.NodesCommand;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.rpc.NodeEntry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// Polls the cluster every second, whether or not somebody is logged in, and keeps the history of the last 24 hours.
/// All pages share this data; their threads wait for each new state.
final class ClusterMonitor implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final long READ_TIMEOUT_SECONDS = 2;

    /// A full check sends several requests to every process, so it runs only at this interval and after each change.
    private static final Duration FULL_CHECK_INTERVAL = Duration.ofSeconds(5);

    /// The history has one sample per second for the last 15 minutes, and one per 20 seconds for 24 hours.
    private static final int RECENT_HISTORY_SAMPLES_MAX = 900;

    private static final int DAY_HISTORY_INTERVAL_SECONDS = 20;
    private static final int DAY_HISTORY_SAMPLES_MAX = 24 * 3600 / DAY_HISTORY_INTERVAL_SECONDS;

    private static final int COMMAND_STATS_WINDOW_SECONDS = 10;
    private static final int SLOWEST_COMMANDS_MAX = 10;

    /// The cluster as a page shows it.
    ///
    /// @param sequenceNumber increases with each state
    record State(long sequenceNumber, ObjectNode json) {}

    private final ClusterAccess clusterAccess;
    private final List<Thread> threads;
    private final Failovers failoverTracker = new Failovers();
    private final History recentHistory = new History(RECENT_HISTORY_SAMPLES_MAX);
    private final History dayHistory = new History(DAY_HISTORY_SAMPLES_MAX);
    private final Deque<Map<String, ActivityStats>> activityWindow = new ArrayDeque<>();

    private @Nullable Credentials credentials;
    private long firstPollAtMs;
    private Map<String, ActivityStats> latestActivityByNodeId = Map.of();
    private long sampleCount;

    /// The findings of the last check. `fingerprintAtLastCheckup` summarizes the state of the cluster before that
    /// check began.
    private @Nullable ArrayNode checkupFindings;

    private String fingerprintAtLastCheckup = "";
    private @Nullable ClusterView latestView;
    private State publishedState = new State(0, Json.newObject());
    /// Whether the current state was read with earlier credentials, which the cluster may have refused.
    private boolean isStateFromOldCredentials;

    private boolean isClosed;

    ClusterMonitor(ClusterAccess clusterAccess) {
        this.clusterAccess = clusterAccess;
        threads = List.of(
                Thread.ofPlatform().daemon().name("monitor").start(() -> repeatUntilClosed(this::pollLoop)),
                Thread.ofPlatform().daemon().name("checkup").start(() -> repeatUntilClosed(this::checkupLoop)));
    }

    /// Polls the cluster with these credentials from now on. Polling starts with the first call.
    synchronized void useCredentials(Credentials newCredentials) {
        credentials = newCredentials;
        isStateFromOldCredentials = true;
        notifyAll();
    }

    /// The login that is used; null if there is none yet.
    synchronized @Nullable Credentials credentials() {
        return credentials;
    }

    /// Whether there are no credentials yet, or the last poll has failed.
    synchronized boolean isPollingFailing() {
        return credentials == null || publishedState.json.has("error");
    }

    private interface Work {
        /// Works with these credentials, and returns when they have been replaced.
        void run(Credentials activeCredentials) throws InterruptedException;
    }

    private void repeatUntilClosed(Work work) {
        try {
            while (true) {
                work.run(awaitCredentials());
            }
        } catch (InterruptedException closed) {
            // The console is shutting down.
        }
    }

    private synchronized Credentials awaitCredentials() throws InterruptedException {
        while (credentials == null) {
            wait();
        }
        return credentials;
    }

    private void pollLoop(Credentials activeCredentials) throws InterruptedException {
        try (var channels = new RpcChannels(activeCredentials);
                var reader = new ActivityReader(activeCredentials)) {
            Sentinels sentinels = null;
            while (activeCredentials == credentials()) {
                long pollStartNs = System.nanoTime();
                try {
                    sentinels = sentinels == null
                            ? clusterAccess.sentinels(activeCredentials, channels, READ_TIMEOUT_SECONDS)
                            : sentinels;
                    pollOnce(sentinels, channels, reader);
                    if (sentinels.wasLastMapReadFromNodes()) {
                        clusterAccess.forgetSentinels(); // others may have replaced them
                        sentinels = null;
                    }
                } catch (RuntimeException e) {
                    publishState(null, Json.newObject().put("error", String.valueOf(e.getMessage())));
                    clusterAccess.forgetSentinels();
                    sentinels = null;
                }
                Thread.sleep(
                        POLL_INTERVAL.minusNanos(Math.min(POLL_INTERVAL.toNanos(), System.nanoTime() - pollStartNs)));
            }
        }
    }

    /// Publishes the state before it reads the counters, because a node may be slow to send them.
    private void pollOnce(Sentinels sentinels, RpcChannels channels, ActivityReader reader) {
        var currentView = ClusterView.fetch(sentinels.readLatestMap(), channels, READ_TIMEOUT_SECONDS);
        clusterAccess.rememberView(currentView);
        long nowMs = System.currentTimeMillis();
        firstPollAtMs = firstPollAtMs == 0 ? nowMs : firstPollAtMs;
        failoverTracker.detectFailovers(currentView, nowMs, System.nanoTime());
        publishState(currentView, clusterStateJson(currentView, sentinels));
        latestActivityByNodeId = reader.readActivityByNode(currentView);
        if (!latestActivityByNodeId.isEmpty()) {
            recentHistory.addSample(nowMs, latestActivityByNodeId);
            addToActivityWindow(latestActivityByNodeId);
            if (sampleCount++ % DAY_HISTORY_INTERVAL_SECONDS == 0) {
                dayHistory.addSample(nowMs, latestActivityByNodeId);
                var nodeIds = currentView.map().getNodesList().stream()
                        .map(NodeEntry::getId)
                        .toList();
                recentHistory.retainNodes(nodeIds);
                dayHistory.retainNodes(nodeIds);
            }
        }
    }

    /// Runs a full check periodically, and immediately after each change.
    private void checkupLoop(Credentials activeCredentials) throws InterruptedException {
        try (var channels = new RpcChannels(activeCredentials)) {
            while (activeCredentials == credentials()) {
                var fingerprintBeforeCheckup = awaitChangeOrCheckupDue();
                try {
                    var sentinels = clusterAccess.sentinels(activeCredentials, channels, READ_TIMEOUT_SECONDS);
                    var newFindings = Checkup.toJson(Checkup.examineCluster(sentinels, activeCredentials, channels));
                    synchronized (this) {
                        if (activeCredentials == credentials) {
                            checkupFindings = newFindings;
                            fingerprintAtLastCheckup = fingerprintBeforeCheckup;
                        }
                    }
                } catch (RuntimeException e) {
                    Thread.sleep(POLL_INTERVAL); // the other thread reports that the cluster does not answer
                }
            }
        }
    }

    /// Waits until the cluster has changed since the last check, but no longer than the regular interval between
    /// checks.
    private synchronized String awaitChangeOrCheckupDue() throws InterruptedException {
        long deadlineNs = System.nanoTime() + FULL_CHECK_INTERVAL.toNanos();
        while (latestView == null
                || (clusterFingerprint(latestView).equals(fingerprintAtLastCheckup)
                        && System.nanoTime() - deadlineNs < 0)) {
            wait(POLL_INTERVAL.toMillis());
        }
        return clusterFingerprint(latestView);
    }

    /// The map version and the nodes that do not answer. If this text changes, a check may have a different result.
    private static String clusterFingerprint(ClusterView view) {
        return view.map().getVersion() + " "
                + new TreeSet<>(view.errorByUnresponsiveNodeId().keySet());
    }

    private synchronized void addToActivityWindow(Map<String, ActivityStats> activities) {
        activityWindow.addLast(activities);
        if (activityWindow.size() > COMMAND_STATS_WINDOW_SECONDS) {
            activityWindow.removeFirst();
        }
    }

    /// The commands that took most time in the last ten seconds.
    synchronized ArrayNode slowestCommands(Collection<String> nodeIds) {
        var totalActivity = ActivityStats.NONE;
        for (var activities : activityWindow) {
            for (var node : nodeIds) {
                totalActivity = totalActivity.plus(activities.getOrDefault(node, ActivityStats.NONE));
            }
        }
        int windowSeconds = Math.max(1, activityWindow.size());
        var list = Json.newObject().putArray("commands");
        totalActivity.timeByCommand().entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> -entry.getValue().totalUs()))
                .limit(SLOWEST_COMMANDS_MAX)
                .forEach(entry -> list.addObject()
                        .put("command", entry.getKey().replace('|', ' '))
                        .put("calls", (double) entry.getValue().callCount() / windowSeconds)
                        .put("microseconds", (double) entry.getValue().totalUs() / windowSeconds));
        return list;
    }

    private synchronized ObjectNode clusterStateJson(ClusterView currentView, Sentinels sentinels) {
        var json = ClusterJson.of(currentView);
        var nodes = (ArrayNode) NodesCommand.toJson(currentView).get("nodes");
        for (var node : nodes) {
            var activity = latestActivityByNodeId.getOrDefault(node.get("id").asString(), ActivityStats.NONE);
            var activityJson = ((ObjectNode) node).putObject("activity");
            for (var metric : Metric.values()) {
                double value = activity.value(metric);
                activityJson.put(metric.jsonName(), Double.isNaN(value) ? null : Math.round(value));
            }
        }
        json.set("nodes", nodes);
        if (checkupFindings != null) {
            json.set("findings", checkupFindings);
        }
        json.put("checking", !clusterFingerprint(currentView).equals(fingerprintAtLastCheckup));
        json.set("failovers", failoverTracker.toJson());
        json.put("since", firstPollAtMs);
        var addresses = json.putArray("sentinels");
        sentinels.addresses().forEach(sentinel -> addresses.add(sentinel.displayText()));
        return json;
    }

    private synchronized void publishState(@Nullable ClusterView currentView, ObjectNode json) {
        latestView = currentView == null ? latestView : currentView;
        publishedState = new State(publishedState.sequenceNumber + 1, json);
        isStateFromOldCredentials = false;
        notifyAll();
    }

    /// Waits for the next state of the cluster, or returns the current one if it is newer than
    /// `lastSeenSequenceNumber`.
    ///
    /// @param lastSeenSequenceNumber the number of the last returned state; 0 for none
    /// @throws OperatorException if the console ends
    synchronized State awaitNextState(long lastSeenSequenceNumber) throws InterruptedException {
        while (!isClosed && (isStateFromOldCredentials || publishedState.sequenceNumber <= lastSeenSequenceNumber)) {
            wait();
        }
        if (isClosed) {
            throw new OperatorException("the console has ended");
        }
        return publishedState;
    }

    /// The last known state of the cluster.
    ///
    /// @throws OperatorException if there is none yet
    synchronized ClusterView latestView() {
        if (latestView == null) {
            throw new OperatorException(publishedState.json.path("error").asString("the cluster has not answered yet"));
        }
        return latestView;
    }

    History recentHistory() {
        return recentHistory;
    }

    History dayHistory() {
        return dayHistory;
    }

    @Override
    public void close() {
        threads.forEach(Thread::interrupt);
        synchronized (this) {
            isClosed = true;
            notifyAll();
        }
    }
}
