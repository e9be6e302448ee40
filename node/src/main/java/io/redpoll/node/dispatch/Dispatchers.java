package io.redpoll.node.dispatch;

/// Creates the [Dispatcher]s of a node, and owns the worker threads to which they move slow commands. Safe for any
/// thread.
///
/// The node keeps the counters and the cached memory of each dispatcher for as long as it runs.
public final class Dispatchers implements AutoCloseable {
    private final DispatcherDependencies dependencies;
    private final Workers workers;

    public Dispatchers(DispatcherDependencies dependencies) {
        this.dependencies = dependencies;
        this.workers = new Workers(dependencies.keyWaits(), dependencies.longRunningCommands(), this::create);
    }

    /// Creates a dispatcher for an event loop, or for another thread that lives as long as the node.
    public Dispatcher create() {
        return new Dispatcher(
                dependencies, workers, this::create, dependencies.counters().newLoopCounters());
    }

    /// Creates a dispatcher whose commands do not count as load of their slots, because no client has sent them.
    Dispatcher createForInternalClient() {
        var counters = dependencies.counters().newLoopCounters();
        counters.disableSlotCounters();
        return new Dispatcher(dependencies, workers, this::create, counters);
    }

    /// Stops the worker threads, once the slow commands in progress have ended.
    @Override
    public void close() {
        workers.close();
    }
}
