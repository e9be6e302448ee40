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
    private final LoopWatch eventLoopWatchdog;
    private final MetricsPage metricsPage = new MetricsPage();
    private final HttpPort httpPort;
    private volatile @Nullable ControlPlane controlPlane;

    /// Starts to listen.
    MonitoringPort(MetricsConfig config, LoopWatch eventLoopWatchdog) throws IOException {
        this.eventLoopWatchdog = eventLoopWatchdog;
        httpPort = new HttpPort(HttpListener.bindAddress(config.bindAddress(), config.port()), null);
        httpPort.addHealthCheck(
                "/health/live",
                "alive",
                () -> eventLoopWatchdog.checkResponsiveAndProbe()
                        ? List.of()
                        : List.of("an event loop has been blocked for 30 s"));
        httpPort.addHealthCheck("/health/ready", "ready", this::readinessProblems);
        metricsPage.addCollector(this::scrapeBasicMetrics);
        httpPort.addPage("/metrics", new HttpPort.Login(config.user(), config.password()), metricsPage);
    }

    /// Adds the metrics and health checks that are available once the sentinel has started.
    void monitorStartedSentinel(ControlPlane startedControlPlane, SentinelRespServer respServer) {
        metricsPage.addCollector(new InfoMetrics(respServer::infoLines));
        metricsPage.addCollector(new SentinelMetrics(startedControlPlane, respServer));
        controlPlane = startedControlPlane;
    }

    /// Metrics that are available even before the group is found.
    private MetricSnapshots scrapeBasicMetrics() {
        var scrape = new Scrape();
        scrape.addSample(
                "redpoll_sentinel_has_leader",
                "Whether this sentinel knows the leader of the sentinels.",
                readinessProblems().isEmpty());
        scrape.addSample(
                "redpoll_loop_stall_seconds",
                "The longest delay that an event loop caused in the last 30 to 60 s.",
                eventLoopWatchdog.longestStallNs() / 1e9);
        eventLoopWatchdog.submitProbes();
        return scrape.toMetricSnapshots();
    }

    private List<String> readinessProblems() {
        var startedControlPlane = controlPlane;
        if (startedControlPlane == null) {
            return List.of("the other sentinels have not been found yet");
        }
        return startedControlPlane.controlGroup().leaderAddress().isPresent()
                ? List.of()
                : List.of("the sentinels have no leader");
    }

    @Override
    public void close() {
        httpPort.close();
        metricsPage.close();
    }
}
