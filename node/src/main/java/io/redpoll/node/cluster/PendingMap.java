package io.redpoll.node.cluster;

import io.redpoll.proto.rpc.ClusterMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Passes cluster maps to a thread. While the thread is busy, only the newest map waits. Safe for any thread.
final class PendingMap {
    private final Consumer<ClusterMap> mapConsumer;
    private final Executor executor;
    private ClusterMap newestMap = ClusterMap.getDefaultInstance();

    /// Null while no map waits.
    private @Nullable CompletableFuture<?> pendingDelivery;

    PendingMap(Consumer<ClusterMap> mapConsumer, Executor executor) {
        this.mapConsumer = mapConsumer;
        this.executor = executor;
    }

    /// The result completes when the consumer has processed this map or a newer one.
    synchronized CompletableFuture<?> submitForDelivery(ClusterMap map) {
        if (map.getVersion() >= newestMap.getVersion()) {
            newestMap = map;
        }
        if (pendingDelivery == null) {
            pendingDelivery = CompletableFuture.runAsync(() -> mapConsumer.accept(takeNewestMap()), executor);
        }
        return pendingDelivery;
    }

    private synchronized ClusterMap takeNewestMap() {
        var map = newestMap;
        newestMap = ClusterMap.getDefaultInstance();
        pendingDelivery = null;
        return map;
    }
}
