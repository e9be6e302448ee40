package io.redpoll.node.server;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.journal.Disk;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The machine's disk, on which some operations on the increments of the append-only file can be blocked for a while.
public final class StallingDisk implements AutoCloseable {
    private final Disk system = Disk.system();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private Set<String> stalled = Set.of();
    private int waiting;
    private final Predicate<String> isStallable;

    public StallingDisk() {
        this(name -> name.contains(".incr."));
    }

    /// @param isStallable selects other files than the increments, by their names
    public StallingDisk(Predicate<String> isStallable) {
        this.isStallable = isStallable;
    }

    /// A node with an append-only file on this disk.
    public Node node(Path directory, String... directives) throws IOException {
        var all = Stream.concat(
                Stream.of("--bind", "127.0.0.1", "--save", "", "--appendonly", "yes"), Stream.of(directives));
        return TestServers.start(disk(), directory, error -> {}, all.toArray(String[]::new));
    }

    /// Makes calls of these [Disk.DiskFile] methods block. Without arguments, unblocks all operations.
    public void stall(String... methods) {
        lock.lock();
        try {
            stalled = Set.of(methods);
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /// Returns when an operation is blocked.
    public void awaitStalled() throws InterruptedException {
        lock.lock();
        try {
            while (waiting == 0) {
                changed.await();
            }
        } finally {
            lock.unlock();
        }
    }

    private void pass(String method) {
        lock.lock();
        try {
            waiting++;
            changed.signalAll();
            while (stalled.contains(method)) {
                changed.awaitUninterruptibly();
            }
            waiting--;
        } finally {
            lock.unlock();
        }
    }

    /// Lets all operations continue, so that a node on this disk can be closed.
    @Override
    public void close() {
        stall();
    }

    private Disk disk() {
        return (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    var result = call(system, method, arguments);
                    boolean mayStall = method.getName().equals("openForAppend")
                            && isStallable.test(String.valueOf(((Path) arguments[0]).getFileName()));
                    return mayStall ? file((Disk.DiskFile) result) : result;
                });
    }

    private Disk.DiskFile file(Disk.DiskFile file) {
        return (Disk.DiskFile) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.DiskFile.class}, (proxy, method, arguments) -> {
                    pass(method.getName());
                    return call(file, method, arguments);
                });
    }

    private static Object call(Object target, java.lang.reflect.Method method, Object[] arguments) throws Throwable {
        try {
            method.setAccessible(true);
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
