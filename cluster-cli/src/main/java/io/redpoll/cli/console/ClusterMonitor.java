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
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final long SILENT_SECONDS = 2;

    /// A full check sends several requests to every process, so it runs only at this interval and after each change.
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /// The history has one sample per second for the last 15 minutes, and one per 20 seconds for 24 hours.
    private static final int RECENT_COUNT = 900;

    private static final int STEP = 20;
    private static final int DAY_COUNT = 24 * 3600 / STEP;

    private static final int COMMANDS_SECONDS = 10;
    private static final int COMMANDS_MAX = 10;

    /// The cluster as a page shows it.
    ///
    /// @param number increases with each state
    record State(long number, ObjectNode json) {}

    private final ClusterAccess access;
    private final List<Thread> threads;
    private final Failovers failovers = new Failovers();
    private final History recent = new History(RECENT_COUNT);
    private final History day = new History(DAY_COUNT);
    private final Deque<Map<String, ActivityStats>> latest = new ArrayDeque<>();

    private @Nullable Credentials credentials;
    private long sinceMs;
    private Map<String, ActivityStats> activities = Map.of();
    private long samples;

    /// The findings of the last check. `checkedState` summarizes the state of the cluster before that check began.
    private @Nullable ArrayNode findings;

    private String checkedState = "";
    private @Nullable ClusterView view;
    private State state = new State(0, Json.object());
    /// Whether the current state was read with earlier credentials, which the cluster may have refused.
    private boolean isOutdated;

    private boolean isClosed;

    ClusterMonitor(ClusterAccess access) {
        this.access = access;
        threads = List.of(
                Thread.ofPlatform().daemon().name("monitor").start(() -> repeat(this::observe)),
                Thread.ofPlatform().daemon().name("checkup").start(() -> repeat(this::check)));
    }

    /// Polls the cluster with these credentials from now on. Polling starts with the first call.
    synchronized void use(Credentials login) {
        credentials = login;
        isOutdated = true;
        notifyAll();
    }

    /// The login that is used; null if there is none yet.
    synchronized @Nullable Credentials credentials() {
        return credentials;
    }

    /// Whether there are no credentials yet, or the last poll has failed.
    synchronized boolean isFailing() {
        return credentials == null || state.json.has("error");
    }

    private interface Work {
        /// Works with these credentials, and returns when they have been replaced.
        void run(Credentials login) throws InterruptedException;
    }

    private void repeat(Work work) {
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

    private void observe(Credentials login) throws InterruptedException {
        try (var channels = new RpcChannels(login);
                var reader = new ActivityReader(login)) {
            Sentinels sentinels = null;
            while (login == credentials()) {
                long beganNs = System.nanoTime();
                try {
                    sentinels = sentinels == null ? access.sentinels(login, channels, SILENT_SECONDS) : sentinels;
                    observe(sentinels, channels, reader);
                    if (sentinels.isSilent()) {
                        access.forgetSentinels(); // others may have replaced them
                        sentinels = null;
                    }
                } catch (RuntimeException e) {
                    publish(null, Json.object().put("error", String.valueOf(e.getMessage())));
                    access.forgetSentinels();
                    sentinels = null;
                }
                Thread.sleep(INTERVAL.minusNanos(Math.min(INTERVAL.toNanos(), System.nanoTime() - beganNs)));
            }
        }
    }

    /// Publishes the state before it reads the counters, because a node may be slow to send them.
    private void observe(Sentinels sentinels, RpcChannels channels, ActivityReader reader) {
        var current = ClusterView.of(sentinels.latestMap(), channels, SILENT_SECONDS);
        access.observe(current);
        long nowMs = System.currentTimeMillis();
        sinceMs = sinceMs == 0 ? nowMs : sinceMs;
        failovers.observe(current, nowMs, System.nanoTime());
        publish(current, json(current, sentinels));
        activities = reader.read(current);
        if (!activities.isEmpty()) {
            recent.add(nowMs, activities);
            remember(activities);
            if (samples++ % STEP == 0) {
                day.add(nowMs, activities);
                var nodes = current.map().getNodesList().stream()
                        .map(NodeEntry::getId)
                        .toList();
                recent.retain(nodes);
                day.retain(nodes);
            }
        }
    }

    /// Runs a full check periodically, and immediately after each change.
    private void check(Credentials login) throws InterruptedException {
        try (var channels = new RpcChannels(login)) {
            while (login == credentials()) {
                var before = awaitChange();
                try {
                    var sentinels = access.sentinels(login, channels, SILENT_SECONDS);
                    var found = Checkup.json(Checkup.of(sentinels, login, channels));
                    synchronized (this) {
                        if (login == credentials) {
                            findings = found;
                            checkedState = before;
                        }
                    }
                } catch (RuntimeException e) {
                    Thread.sleep(INTERVAL); // the other thread reports that the cluster does not answer
                }
            }
        }
    }

    /// Waits until the cluster has changed since the last check, but no longer than the regular interval between
    /// checks.
    private synchronized String awaitChange() throws InterruptedException {
        long endNs = System.nanoTime() + CHECK_INTERVAL.toNanos();
        while (view == null || (summary(view).equals(checkedState) && System.nanoTime() - endNs < 0)) {
            wait(INTERVAL.toMillis());
        }
        return summary(view);
    }

    /// The map version and the nodes that do not answer. If this text changes, a check may have a different result.
    private static String summary(ClusterView view) {
        return view.map().getVersion() + " " + new TreeSet<>(view.silent().keySet());
    }

    private synchronized void remember(Map<String, ActivityStats> activities) {
        latest.addLast(activities);
        if (latest.size() > COMMANDS_SECONDS) {
            latest.removeFirst();
        }
    }

    /// The commands that took most time in the last ten seconds.
    synchronized ArrayNode slowestCommands(Collection<String> nodes) {
        var sum = ActivityStats.NONE;
        for (var activities : latest) {
            for (var node : nodes) {
                sum = sum.plus(activities.getOrDefault(node, ActivityStats.NONE));
            }
        }
        int seconds = Math.max(1, latest.size());
        var list = Json.object().putArray("commands");
        sum.commands().entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> -entry.getValue().us()))
                .limit(COMMANDS_MAX)
                .forEach(entry -> list.addObject()
                        .put("command", entry.getKey().replace('|', ' '))
                        .put("calls", (double) entry.getValue().calls() / seconds)
                        .put("microseconds", (double) entry.getValue().us() / seconds));
        return list;
    }

    private synchronized ObjectNode json(ClusterView current, Sentinels sentinels) {
        var json = ClusterJson.of(current);
        var nodes = (ArrayNode) NodesCommand.json(current).get("nodes");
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
        json.put("checking", !summary(current).equals(checkedState));
        json.set("failovers", failovers.json());
        json.put("since", sinceMs);
        var addresses = json.putArray("sentinels");
        sentinels.addresses().forEach(sentinel -> addresses.add(sentinel.displayText()));
        return json;
    }

    private synchronized void publish(@Nullable ClusterView current, ObjectNode json) {
        view = current == null ? view : current;
        state = new State(state.number + 1, json);
        isOutdated = false;
        notifyAll();
    }

    /// Waits for the next state of the cluster, or returns the current one if it is newer than `seen`.
    ///
    /// @param seen the number of the last returned state; 0 for none
    /// @throws OperatorException if the console ends
    synchronized State next(long seen) throws InterruptedException {
        while (!isClosed && (isOutdated || state.number <= seen)) {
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

    History recent() {
        return recent;
    }

    History day() {
        return day;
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
