package io.redpoll.node;

import io.netty.handler.ssl.SslContext;
import io.redpoll.node.cluster.ClusterText;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.MetricsConfig;
import io.redpoll.node.config.TlsDirectives;
import io.redpoll.node.introspection.InfoMetrics;
import io.redpoll.node.introspection.MetricsPage;
import io.redpoll.node.server.Info;
import io.redpoll.platform.net.BindAddresses;
import io.redpoll.platform.tls.HttpsContext;
import java.io.IOException;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The parts that report on a node over HTTP: health checks and metrics.
final class MonitoringParts implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(MonitoringParts.class.getName());

    private final Config config;
    private final ServingState servingState;
    private final Info infoSections;
    private final NodeHealth health;
    private final NodeMetrics nodeMetrics;
    private @Nullable MonitoringPort monitoringPort;

    MonitoringParts(Core core, Info infoSections, NodeHealth health, NodeMetrics nodeMetrics) {
        config = core.config();
        servingState = core.servingState();
        this.infoSections = infoSections;
        this.health = health;
        this.nodeMetrics = nodeMetrics;
    }

    /// Opens the HTTP port, which also answers while the data is loading.
    ///
    /// @return false if `metrics-port` is 0, or if another process uses the port
    boolean openHttpPortIfConfigured() throws IOException {
        var metricsConfig = MetricsConfig.of(config);
        if (metricsConfig.port() == 0) {
            return false;
        }
        SslContext httpsContext = null;
        if (metricsConfig.usesTls()) {
            httpsContext =
                    HttpsContext.of(config.subscribe(TlsDirectives::of, TlsDirectives::requireValidForMetricsPort));
            config.addRewriteCheck(next -> TlsDirectives.requireValidForMetricsPort(TlsDirectives.of(next)));
        }
        var metricsPage = new MetricsPage();
        metricsPage.addCollector(new InfoMetrics(this::infoLines));
        metricsPage.addCollector(nodeMetrics);
        try {
            monitoringPort = new MonitoringPort(metricsConfig, httpsContext, health, metricsPage);
        } catch (IOException e) {
            metricsPage.close();
            if (!BindAddresses.isPortInUseError(e)) {
                throw new IOException(
                        "Could not listen on port %d (metrics): %s".formatted(metricsConfig.port(), e.getMessage()), e);
            }
            LOG.log(
                    Level.WARNING,
                    "Another process listens on port {0} (metrics-port): this node serves its clients without metrics and"
                            + " health checks until it is restarted with another metrics-port",
                    Integer.toString(metricsConfig.port()));
            return false;
        }
        return true;
    }

    private Stream<String> infoLines() {
        var infoSectionLines = infoSections.linesOfAllSections();
        return servingState.isClusterEnabled()
                ? Stream.concat(
                        infoSectionLines,
                        ClusterText.formatClusterInfo(servingState).lines())
                : infoSectionLines;
    }

    @Override
    public void close() {
        if (monitoringPort != null) {
            monitoringPort.close();
        }
    }
}
