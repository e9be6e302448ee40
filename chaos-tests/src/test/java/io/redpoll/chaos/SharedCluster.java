package io.redpoll.chaos;

import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.LocalProcesses;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/// Provides tests with a shared cluster of three masters and three replicas. It is started for the first test that
/// needs it, checked before each test, and stopped after the last.
public final class SharedCluster implements ParameterResolver, BeforeEachCallback {
    private static final ExtensionContext.Namespace SPACE = ExtensionContext.Namespace.create(SharedCluster.class);
    private static final Duration HEALTH = Duration.ofSeconds(60);

    /// The cluster, or the reason why it could not be started, so that a failed start is not repeated for every test.
    private static final class Started implements AutoCloseable {
        private final ClusterUnderTest cluster;
        private @Nullable Throwable failure;

        Started() {
            try {
                cluster = new LocalProcesses("shared", 3);
            } catch (Exception e) {
                throw new AssertionError("the shared cluster cannot be laid out", e);
            }
            try {
                cluster.start();
            } catch (Exception | AssertionError e) {
                cluster.close();
                failure = e;
            }
        }

        ClusterUnderTest cluster() {
            if (failure != null) {
                throw new AssertionError("the shared cluster did not start", failure);
            }
            return cluster;
        }

        @Override
        public void close() {
            if (failure == null) {
                cluster.close();
            }
        }
    }

    private static Started started(ExtensionContext context) {
        return context.getRoot().getStore(SPACE).computeIfAbsent(Started.class, key -> new Started(), Started.class);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        started(context).cluster().awaitHealth(HEALTH);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType().isAssignableFrom(LocalProcesses.class);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return started(context).cluster();
    }
}
