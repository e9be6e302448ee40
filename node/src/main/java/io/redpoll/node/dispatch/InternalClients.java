package io.redpoll.node.dispatch;

import io.redpoll.node.store.Keyspace;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;

/// Opens [InternalClient]s, and limits how many are open at once. Safe for any thread.
///
/// Their dispatchers are reused, because the node never frees a dispatcher.
public final class InternalClients {
    /// The dispatcher of each takes 230 KB of the heap at first, and up to about 600 KB in use.
    private static final int OPEN_CLIENTS_MAX = Math.clamp(Runtime.getRuntime().maxMemory() >> 22, 20, 128);

    private final Dispatchers dispatchers;
    private final Keyspace keyspace;
    private final Queue<Dispatcher> idleDispatchers = new ConcurrentLinkedQueue<>();
    private final Semaphore openClientPermits = new Semaphore(OPEN_CLIENTS_MAX);

    public InternalClients(Dispatchers dispatchers, Keyspace keyspace) {
        this.dispatchers = dispatchers;
        this.keyspace = keyspace;
    }

    /// Opens a client, which the caller must close.
    public InternalClient open() throws TooManyClientsException {
        if (!openClientPermits.tryAcquire()) {
            throw new TooManyClientsException();
        }
        var idleDispatcher = idleDispatchers.poll();
        return new InternalClient(
                this, idleDispatcher != null ? idleDispatcher : dispatchers.createForInternalClient(), keyspace);
    }

    /// Takes back the dispatcher of a client that is being closed.
    void release(Dispatcher dispatcher) {
        dispatcher.releaseCachedBlocks();
        idleDispatchers.add(dispatcher);
        openClientPermits.release();
    }
}
