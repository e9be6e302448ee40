package io.redpoll.node.changes;

import io.redpoll.node.pubsub.Invalidator;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import java.util.function.BiPredicate;

/// Invalidates the caches of clients (CLIENT TRACKING) for the changes of one thread.
final class TrackingObserver implements KeyspaceObserver {
    private final Tracking clientCacheTracking;
    private final Invalidator cacheInvalidator;

    TrackingObserver(Tracking clientCacheTracking) {
        this.clientCacheTracking = clientCacheTracking;
        this.cacheInvalidator = new Invalidator(clientCacheTracking);
    }

    Invalidator cacheInvalidator() {
        return cacheInvalidator;
    }

    @Override
    public boolean isActive() {
        return clientCacheTracking.hasTrackingClients();
    }

    @Override
    public void onWrite(int database, Slice key, Event event) {
        invalidate(key);
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal cause) {
        invalidate(key);
    }

    @Override
    public void beforeFieldExpiry(int database, Slice key, FieldNames fields, boolean removesKey) {
        invalidate(key);
    }

    @Override
    public void beforeFlush(int database, BiPredicate<Integer, Slice> keyExists) {
        invalidateAll();
    }

    /// Unlike in Redis, everything that clients have cached becomes invalid.
    @Override
    public void beforeSwap(int firstDatabase, int secondDatabase, BiPredicate<Integer, Slice> keyExists) {
        invalidateAll();
    }

    @Override
    public void dataReplaced() {
        invalidateAll();
    }

    private void invalidate(Slice key) {
        if (isActive()) {
            cacheInvalidator.onKeyChanged(key);
        }
    }

    private void invalidateAll() {
        if (isActive()) {
            cacheInvalidator.invalidateAll();
        }
    }
}
