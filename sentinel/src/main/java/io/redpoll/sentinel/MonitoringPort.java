package io.redpoll.sentinel;

import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.redpoll.node.config.MetricsConfig;
import io.redpoll.node.introspection.InfoMetrics;
import io.redpoll.node.introspection.MetricsPage;
import io.redpoll.node.introspection.Scrape;
import io.redpoll.platform.http.HttpListener;
import io.redpoll.platform.http.HttpPort;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.sentinel.resp.SentinelMetrics;
import io.redpoll.sentinel.resp.SentinelRespServer;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The HTTP port of a sentinel for Prometheus and Kubernetes: `/metrics` and the health checks.
///
/// It works even before the sentinel has found its group, which may take a long time if other sentinels are down.
final class MonitoringPort implements AutoCloseable {
    private final LoopWatch loops;
    private final MetricsPage metrics = new MetricsPage();
    private final HttpPort http;
    private volatile @Nullable ControlPlane plane;

    /// Starts to listen.
    MonitoringPort(MetricsConfig config, LoopWatch loops) throws IOException {
        this.loops = loops;
        http = new HttpPort(HttpListener.bindAddress(config.bind(), config.port()), null);
        http.addHealthCheck(
                "/health/live",
                "alive",
                () -> loops.isResponsive() ? List.of() : List.of("an event loop has been blocked for 30 s"));
        http.addHealthCheck("/health/ready", "ready", this::notReady);
        metrics.addCollector(this::ownState);
        http.addPage("/metrics", new HttpPort.Login(config.user(), config.password()), metrics);
    }

    /// Adds the metrics and health checks that are available once the sentinel has started.
    void watch(ControlPlane started, SentinelRespServer resp) {
        metrics.addCollector(new InfoMetrics(resp::info));
        metrics.addCollector(new SentinelMetrics(started, resp));
        plane = started;
    }

    /// Metrics that are available even before the group is found.
    private MetricSnapshots ownState() {
        var scrape = new Scrape();
        scrape.add(
                "redpoll_sentinel_has_leader",
                "Whether this sentinel knows the leader of the sentinels.",
                notReady().isEmpty());
        scrape.add(
                "redpoll_loop_stall_seconds",
                "The longest delay that an event loop caused in the last 30 to 60 s.",
                loops.longestStallNs() / 1e9);
        loops.submitProbes();
        return scrape.snapshots();
    }

    private List<String> notReady() {
        var started = plane;
        if (started == null) {
            return List.of("the other sentinels have not been found yet");
        }
        return started.group().leader().isPresent() ? List.of() : List.of("the sentinels have no leader");
    }

    @Override
    public void close() {
        http.close();
        metrics.close();
    }
}
