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
    private final HttpPort http;
    private final MetricsPage metrics;

    /// Starts to listen.
    ///
    /// @param tls for HTTPS; null for HTTP
    /// @param metrics closed with the port
    MonitoringPort(MetricsConfig config, @Nullable SslContext tls, NodeHealth health, MetricsPage metrics)
            throws IOException {
        this.metrics = metrics;
        http = new HttpPort(HttpListener.bindAddress(config.bindAddress(), config.port()), tls);
        http.addHealthCheck("/health/live", "alive", health::reasonsNotAlive);
        http.addHealthCheck("/health/ready", "ready", health::reasonsNotReady);
        http.addHealthCheck("/health/master", "master", health::reasonsNotMaster);
        http.addHealthCheck("/health/replica", "replica", health::reasonsNotReplica);
        http.addPage("/metrics", new HttpPort.Login(config.user(), config.password()), metrics);
    }

    @Override
    public void close() {
        http.close();
        metrics.close();
    }
}
