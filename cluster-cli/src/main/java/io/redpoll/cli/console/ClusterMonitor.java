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
    private static final int RECENT_SAMPLE_COUNT = 900;

    private static final int DAY_SAMPLE_STEP_SECONDS = 20;
    private static final int DAY_SAMPLE_COUNT = 24 * 3600 / DAY_SAMPLE_STEP_SECONDS;

    private static final int COMMAND_WINDOW_SECONDS = 10;
    private static final int SLOWEST_COMMANDS_MAX = 10;

    /// The cluster as a page shows it.
    ///
    /// @param sequenceNumber increases with each state
    record State(long sequenceNumber, ObjectNode json) {}

    private final ClusterAccess access;
    private final List<Thread> threads;
    private final Failovers failovers = new Failovers();
    private final History recentHistory = new History(RECENT_SAMPLE_COUNT);
    private final History dayHistory = new History(DAY_SAMPLE_COUNT);
    private final Deque<Map<String, ActivityStats>> activityWindow = new ArrayDeque<>();

    private @Nullable Credentials credentials;
    private long firstPollAtMs;
    private Map<String, ActivityStats> activities = Map.of();
    private long sampleCount;

    /// The findings of the last check. `checkedSummary` summarizes the state of the cluster before that check
    /// began.
    private @Nullable ArrayNode findings;

    private String summaryAtLastCheck = "";
    private @Nullable ClusterView view;
    private State state = new State(0, Json.newObject());
    /// Whether the current state was read with earlier credentials, which the cluster may have refused.
    private boolean isStateFromOldCredentials;

    private boolean isClosed;

    ClusterMonitor(ClusterAccess access) {
        this.access = access;
        threads = List.of(
                Thread.ofPlatform().daemon().name("monitor").start(() -> repeatUntilClosed(this::pollLoop)),
                Thread.ofPlatform().daemon().name("checkup").start(() -> repeatUntilClosed(this::checkLoop)));
    }

    /// Polls the cluster with these credentials from now on. Polling starts with the first call.
    synchronized void useCredentials(Credentials login) {
        credentials = login;
        isStateFromOldCredentials = true;
        notifyAll();
    }

    /// The login that is used; null if there is none yet.
    synchronized @Nullable Credentials credentials() {
        return credentials;
    }

    /// Whether there are no credentials yet, or the last poll has failed.
    synchronized boolean isPollingFailing() {
        return credentials == null || state.json.has("error");
    }

    private interface Work {
        /// Works with these credentials, and returns when they have been replaced.
        void run(Credentials login) throws InterruptedException;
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

    private void pollLoop(Credentials login) throws InterruptedException {
        try (var channels = new RpcChannels(login);
                var reader = new ActivityReader(login)) {
            Sentinels sentinels = null;
            while (login == credentials()) {
                long beganNs = System.nanoTime();
                try {
                    sentinels = sentinels == null ? access.sentinels(login, channels, READ_TIMEOUT_SECONDS) : sentinels;
                    pollOnce(sentinels, channels, reader);
                    if (sentinels.isMapFromNodes()) {
                        access.forgetSentinels(); // others may have replaced them
                        sentinels = null;
                    }
                } catch (RuntimeException e) {
                    publishState(null, Json.newObject().put("error", String.valueOf(e.getMessage())));
                    access.forgetSentinels();
                    sentinels = null;
                }
                Thread.sleep(POLL_INTERVAL.minusNanos(Math.min(POLL_INTERVAL.toNanos(), System.nanoTime() - beganNs)));
            }
        }
    }

    /// Publishes the state before it reads the counters, because a node may be slow to send them.
    private void pollOnce(Sentinels sentinels, RpcChannels channels, ActivityReader reader) {
        var current = ClusterView.fetch(sentinels.readLatestMap(), channels, READ_TIMEOUT_SECONDS);
        access.rememberView(current);
        long nowMs = System.currentTimeMillis();
        firstPollAtMs = firstPollAtMs == 0 ? nowMs : firstPollAtMs;
        failovers.detectFailovers(current, nowMs, System.nanoTime());
        publishState(current, clusterStateJson(current, sentinels));
        activities = reader.readActivityByNode(current);
        if (!activities.isEmpty()) {
            recentHistory.addSample(nowMs, activities);
            addToActivityWindow(activities);
            if (sampleCount++ % DAY_SAMPLE_STEP_SECONDS == 0) {
                dayHistory.addSample(nowMs, activities);
                var nodes = current.map().getNodesList().stream()
                        .map(NodeEntry::getId)
                        .toList();
                recentHistory.retainNodes(nodes);
                dayHistory.retainNodes(nodes);
            }
        }
    }

    /// Runs a full check periodically, and immediately after each change.
    private void checkLoop(Credentials login) throws InterruptedException {
        try (var channels = new RpcChannels(login)) {
            while (login == credentials()) {
                var before = awaitChange();
                try {
                    var sentinels = access.sentinels(login, channels, READ_TIMEOUT_SECONDS);
                    var found = Checkup.toJson(Checkup.examineCluster(sentinels, login, channels));
                    synchronized (this) {
                        if (login == credentials) {
                            findings = found;
                            summaryAtLastCheck = before;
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
    private synchronized String awaitChange() throws InterruptedException {
        long endNs = System.nanoTime() + FULL_CHECK_INTERVAL.toNanos();
        while (view == null || (clusterSummary(view).equals(summaryAtLastCheck) && System.nanoTime() - endNs < 0)) {
            wait(POLL_INTERVAL.toMillis());
        }
        return clusterSummary(view);
    }

    /// The map version and the nodes that do not answer. If this text changes, a check may have a different result.
    private static String clusterSummary(ClusterView view) {
        return view.map().getVersion() + " "
                + new TreeSet<>(view.silentNodeErrors().keySet());
    }

    private synchronized void addToActivityWindow(Map<String, ActivityStats> activities) {
        activityWindow.addLast(activities);
        if (activityWindow.size() > COMMAND_WINDOW_SECONDS) {
            activityWindow.removeFirst();
        }
    }

    /// The commands that took most time in the last ten seconds.
    synchronized ArrayNode slowestCommands(Collection<String> nodes) {
        var sum = ActivityStats.NONE;
        for (var activities : activityWindow) {
            for (var node : nodes) {
                sum = sum.plus(activities.getOrDefault(node, ActivityStats.NONE));
            }
        }
        int seconds = Math.max(1, activityWindow.size());
        var list = Json.newObject().putArray("commands");
        sum.commands().entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> -entry.getValue().totalUs()))
                .limit(SLOWEST_COMMANDS_MAX)
                .forEach(entry -> list.addObject()
                        .put("command", entry.getKey().replace('|', ' '))
                        .put("calls", (double) entry.getValue().calls() / seconds)
                        .put("microseconds", (double) entry.getValue().totalUs() / seconds));
        return list;
    }

    private synchronized ObjectNode clusterStateJson(ClusterView current, Sentinels sentinels) {
        var json = ClusterJson.of(current);
        var nodes = (ArrayNode) NodesCommand.toJson(current).get("nodes");
        for (var node : nodes) {
            var activity = activities.getOrDefault(node.get("id").asString(), ActivityStats.NONE);
            var values = ((ObjectNode) node).putObject("activity");
            for (var metric : Metric.values()) {
                double value = activity.value(metric);
                values.put(metric.jsonName(), Double.isNaN(value) ? null : Math.round(value));
            }
        }
        json.set("nodes", nodes);
        if (findings != null) {
            json.set("findings", findings);
        }
        json.put("checking", !clusterSummary(current).equals(summaryAtLastCheck));
        json.set("failovers", failovers.toJson());
        json.put("since", firstPollAtMs);
        var addresses = json.putArray("sentinels");
        sentinels.addresses().forEach(sentinel -> addresses.add(sentinel.displayText()));
        return json;
    }

    private synchronized void publishState(@Nullable ClusterView current, ObjectNode json) {
        view = current == null ? view : current;
        state = new State(state.sequenceNumber + 1, json);
        isStateFromOldCredentials = false;
        notifyAll();
    }

    /// Waits for the next state of the cluster, or returns the current one if it is newer than `lastSeenNumber`.
    ///
    /// @param lastSeenNumber the number of the last returned state; 0 for none
    /// @throws OperatorException if the console ends
    synchronized State awaitNextState(long lastSeenNumber) throws InterruptedException {
        while (!isClosed && (isStateFromOldCredentials || state.sequenceNumber <= lastSeenNumber)) {
            wait();
        }
        if (isClosed) {
            throw new OperatorException("the console has ended");
        }
        return state;
    }

    /// The last known state of the cluster.
    ///
    /// @throws OperatorException if there is none yet
    synchronized ClusterView view() {
        if (view == null) {
            throw new OperatorException(state.json.path("error").asString("the cluster has not answered yet"));
        }
        return view;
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
