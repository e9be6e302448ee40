package io.redpoll.chaos.simulation;

import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.journal.JournalException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.ClusterMap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// A machine with a clock and a disk. It runs the process of one node, or no process.
///
/// The process does one thing at a time. While it waits or is paused, arriving tasks are queued. After a pause,
/// the requests of a client can overtake other tasks, because each has its own thread in production.
final class Machine implements MonotonicClock {
    /// A step of the process.
    interface Task {
        void run() throws IOException;
    }

    /// @param source the client's index in the [Network]; the machine's own for all other steps
    private record Step(int source, SimulatedNode process, Task task) {}

    final int place;
    final World world;
    final Network network;
    private final Cluster cluster;
    private final Interference interference;
    private final double rate;
    private final long offsetNs;
    private final Queue<Step> steps = new ArrayDeque<>();

    private SimulatedDisk disk;
    private StrictConfig strict;
    private @Nullable SimulatedNode process;
    private long busyUntilNs;
    private long waitedNs;
    private boolean isWaiting;
    private @Nullable Long pausedAtNs;
    private Runnable onPowerFailure = () -> {};
    private Runnable onReply = () -> {};

    /// The last cluster map that the node has written to its disk.
    private ClusterMap map = ClusterMap.getDefaultInstance();

    Machine(int place, World world, Network network, Cluster cluster, Interference interference) {
        this.place = place;
        this.world = world;
        this.network = network;
        this.cluster = cluster;
        this.interference = interference;
        this.rate = 1 + interference.driftMax() * (2 * world.random().nextDouble() - 1);
        this.offsetNs = world.random().nextLong(1L << 40);
        this.disk = new SimulatedDisk(interference);
        this.strict = cluster.strict();
    }

    /// The time of this machine's clock. It can only be compared with other times of the same machine.
    @Override
    public long nowNs() {
        return offsetNs + (long) ((world.nowNs() + waitedNs) * rate);
    }

    @Override
    public void parkNs(Object blocker, long ns) {
        waitedNs += (long) (ns / rate) + 1;
    }

    /// When the current iteration of the event loop began, by this machine's clock. An iteration that a pause has
    /// interrupted also handles the requests that arrived during the pause.
    long iterationBeganAtNs() {
        return pausedAtNs == null ? nowNs() : pausedAtNs;
    }

    SimulatedDisk disk() {
        return disk;
    }

    Cluster cluster() {
        return cluster;
    }

    Interference interference() {
        return interference;
    }

    /// The node's configuration.
    StrictConfig strict() {
        return strict;
    }

    void strictReplicas(int replicas) {
        strict = new StrictConfig(
                strict.mode(),
                replicas,
                strict.durability(),
                strict.readMode(),
                strict.isAppendOnly(),
                strict.mayEvictKeys());
    }

    ClusterMap map() {
        return map;
    }

    void map(ClusterMap next) {
        map = next;
    }

    /// The running process; null if none runs.
    @Nullable
    SimulatedNode process() {
        return process;
    }

    boolean isRunning() {
        return process != null;
    }

    void start() {
        if (process != null) {
            return;
        }
        waitedNs = 0;
        busyUntilNs = world.nowNs();
        interference.beforeStart(disk);
        try {
            process = new SimulatedNode(this);
            process.start();
        } catch (IOException e) {
            if (e instanceof JournalException && disk.isDamaged()) {
                restartEmpty();
            } else {
                failed(e);
            }
        }
        checkPower();
    }

    /// Starts the node with an empty directory, as its log advises the operator if a file is damaged.
    void restartEmpty() {
        loseDirectory();
        startLater();
    }

    private void startLater() {
        world.after(world.milliseconds(1, 600), this::start);
    }

    /// Ends the process after an I/O error, as in production.
    private void failed(IOException error) {
        if (disk.takeError()) {
            kill();
            startLater();
        } else if (!disk.hasFailed()) {
            throw new AssertionError("the disk works, and there is an error", error);
        }
    }

    /// Kills the process. What it has written to files stays, even without an fsync.
    void kill() {
        var running = process;
        process = null;
        steps.clear();
        pausedAtNs = null;
        if (running != null) {
            running.free();
        }
    }

    void losePower() {
        kill();
        disk = disk.afterPowerFailure(world.random());
    }

    /// Makes the power fail in the middle of the work on the disk.
    ///
    /// @param operations how many further operations begin
    /// @param then runs at that moment, and has to call [#losePower()]
    void failAfter(int operations, Runnable then) {
        disk.failAfter(operations);
        onPowerFailure = then;
    }

    private void checkPower() {
        if (disk.hasFailed()) {
            onPowerFailure.run();
        }
    }

    /// Runs a task once, when the node has answered the next command.
    void afterNextReply(Runnable task) {
        onReply = task;
    }

    /// Sends the reply to a command.
    void reply(int client, Runnable arrival) {
        send(client, arrival);
        var task = onReply;
        onReply = () -> {};
        task.run();
    }

    /// Deletes the data directory, so that the node starts as a new one.
    void loseDirectory() {
        kill();
        disk = new SimulatedDisk(interference);
        map = ClusterMap.getDefaultInstance();
    }

    /// Suspends the process.
    void pause(long ns) {
        pausedAtNs = iterationBeganAtNs();
        busyUntilNs = Math.max(busyUntilNs, world.nowNs() + ns);
    }

    /// Runs a task in a process after a delay, unless the process has ended by then.
    void after(SimulatedNode running, long ns, Task task) {
        world.after(waitedNs + ns, () -> arrive(running, task));
    }

    /// Runs a task in the current process as soon as it is not busy.
    void arrive(Task task) {
        var running = process;
        if (running != null) {
            arrive(running, task);
        }
    }

    void arrive(SimulatedNode running, Task task) {
        arrive(new Step(place, running, task));
    }

    void arriveFromClient(int client, SimulatedNode running, Task task) {
        arrive(new Step(client, running, task));
    }

    private void arrive(Step step) {
        if (process == step.process()) {
            steps.add(step);
            work();
        }
    }

    private void work() {
        if (isWaiting) {
            return;
        }
        while (!steps.isEmpty()) {
            if (busyUntilNs > world.nowNs()) {
                isWaiting = true;
                world.after(busyUntilNs - world.nowNs(), () -> {
                    isWaiting = false;
                    shuffleSources();
                    work();
                });
                return;
            }
            run(steps.remove());
        }
        pausedAtNs = null;
    }

    /// Chooses the order in which the waiting threads run. The steps of each source keep their order.
    private void shuffleSources() {
        var ranks = world.random().ints(Network.PLACES).toArray();
        var shuffled = steps.stream()
                .sorted(Comparator.comparingInt(step -> ranks[step.source()]))
                .toList();
        steps.clear();
        steps.addAll(shuffled);
    }

    private void run(Step step) {
        if (process != step.process()) {
            return;
        }
        waitedNs = 0;
        try {
            step.task().run();
        } catch (IOException e) {
            failed(e);
        } catch (UncheckedIOException e) {
            failed(Objects.requireNonNull(e.getCause()));
        }
        busyUntilNs = Math.max(busyUntilNs, world.nowNs() + waitedNs);
        waitedNs = 0;
        checkPower();
    }

    /// Sends a message, unless the power has failed meanwhile.
    void send(int to, Runnable arrival) {
        if (!disk.hasFailed()) {
            network.send(place, to, waitedNs, arrival);
        }
    }

    void send(Network.Stream stream, Runnable arrival) {
        if (!disk.hasFailed()) {
            stream.send(waitedNs, arrival);
        }
    }
}
