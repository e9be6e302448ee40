package io.redpoll.node.migration;

import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/// The threads that serialize or apply migrated values. They are platform threads, because a large value on a virtual
/// thread would keep all others from running. Callers limit their number.
final class MigrationThreads {
    static final Executor POOL = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("migration").daemon().factory());

    private MigrationThreads() {}
}
