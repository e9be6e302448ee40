package io.redpoll.node;

import io.netty.handler.ssl.SslContext;
import io.redpoll.node.config.MetricsConfig;
import io.redpoll.node.introspection.MetricsPage;
import io.redpoll.platform.http.HttpListener;
import io.redpoll.platform.http.HttpPort;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The HTTP port of a node for Prometheus, Kubernetes and load balancers: `/metrics` and the health checks.
final class MonitoringPort implements AutoCloseable {
    private final HttpPort httpPort;
    private final MetricsPage metricsPage;

    /// Starts to listen.
    ///
    /// @param tls for HTTPS; null for HTTP
    /// @param metricsPage closed with the port
    MonitoringPort(MetricsConfig config, @Nullable SslContext tls, NodeHealth health, MetricsPage metricsPage)
            throws IOException {
        this.metricsPage = metricsPage;
        httpPort = new HttpPort(HttpListener.bindAddress(config.bindAddress(), config.port()), tls);
        httpPort.addHealthCheck("/health/live", "alive", health::reasonsNotAlive);
        httpPort.addHealthCheck("/health/ready", "ready", health::reasonsNotReady);
        httpPort.addHealthCheck("/health/master", "master", health::reasonsNotMaster);
        httpPort.addHealthCheck("/health/replica", "replica", health::reasonsNotReplica);
        httpPort.addPage("/metrics", new HttpPort.Login(config.user(), config.password()), metricsPage);
    }

    @Override
    public void close() {
        httpPort.close();
        metricsPage.close();
    }
}
