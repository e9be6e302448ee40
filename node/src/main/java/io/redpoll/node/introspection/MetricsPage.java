package io.redpoll.node.introspection;

import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.redpoll.platform.http.HttpPort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/// The page `/metrics`, which Prometheus reads: the metrics of the program, and those of the JVM: memory, threads and
/// pauses.
public final class MetricsPage implements HttpPort.Pages, AutoCloseable {
    private static final String OPEN_METRICS_MEDIA_TYPE = "application/openmetrics-text";

    /// The heap holds up to five times as much, while one page is made and two others are unread.
    private static final long PAGE_BYTES_MAX =
            Math.max(3 << 20, Runtime.getRuntime().maxMemory() / 20);

    private final PrometheusMeterRegistry meterRegistry;
    private final JvmGcMetrics gcMetrics = new JvmGcMetrics();

    private final PrometheusRegistry prometheusRegistry = new PrometheusRegistry();

    /// Creates a page that has only the JVM's metrics so far.
    public MetricsPage() {
        meterRegistry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, prometheusRegistry, Clock.SYSTEM);
        gcMetrics.bindTo(meterRegistry);
        new JvmMemoryMetrics().bindTo(meterRegistry);
        new JvmThreadMetrics().bindTo(meterRegistry);
    }

    /// Adds metrics, which are collected for each scrape.
    public void addCollector(MultiCollector collector) {
        prometheusRegistry.register(collector);
    }

    @Override
    public HttpPort.Page createPage(String acceptHeader) throws IOException {
        var contentType = acceptHeader.contains(OPEN_METRICS_MEDIA_TYPE)
                ? OPEN_METRICS_MEDIA_TYPE + "; version=1.0.0; charset=utf-8"
                : "text/plain; version=0.0.4; charset=utf-8";
        var body = new LimitedBuffer();
        try {
            meterRegistry.scrape(body, contentType);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        return new HttpPort.Page(contentType, body.pageContent.toByteArray());
    }

    private static final class LimitedBuffer extends OutputStream {
        private final ByteArrayOutputStream pageContent = new ByteArrayOutputStream();

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] source, int offset, int length) throws IOException {
            if (length > PAGE_BYTES_MAX - pageContent.size()) {
                throw new IOException(
                        "the page has more than " + PAGE_BYTES_MAX + " bytes: raise the memory limit or -Xmx");
            }
            Scrape.requireFreeHeap(2L * (pageContent.size() + length)); // the buffer doubles, and is copied at the end
            pageContent.write(source, offset, length);
        }
    }

    @Override
    public void close() {
        gcMetrics.close();
        meterRegistry.close();
    }
}
