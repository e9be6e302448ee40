package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.ClientBudget;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Waiting;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.ArrayList;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Threads for slow commands, so that no event loop waits for one. Safe for any thread.
final class Workers implements Offloader, AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Workers.class.getName());

    /// How many commands run at once; others wait.
    private static final int COUNT = 4;

    /// The limits for queued commands whose clients have left, and which therefore count towards no other limit.
    private static final int ABANDONED_MAX = 64;

    private static final int ABANDONED_BYTES_MAX = 8 << 20;

    /// With more bytes of replies that wait for their event loops, and little free memory, no further command begins.
    private static final int UNDELIVERED_BYTES_MAX = 2 << 20;

    private static final long DELIVERY_POLL_NS = 1_000_000;

    private final LongCommands longCommands;
    private final AtomicLong undeliveredBytes = new AtomicLong();
    private final ThreadLocal<OffloadedSession> offloadedSessions;
    private final BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
    private final ExecutorService threads = new ThreadPoolExecutor(
            COUNT,
            COUNT,
            0,
            TimeUnit.SECONDS,
            waiting,
            Thread.ofPlatform().name("worker-", 0).daemon().factory());

    /// Serves blocked clients whose commands are slow. They do not queue behind other commands.
    private final ExecutorService waker = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("waker").daemon().factory());

    private final AtomicBoolean isWakerScheduled = new AtomicBoolean();
    private final KeyWaits waits;

    /// @param dispatchers creates the dispatcher of a thread
    Workers(KeyWaits waits, LongCommands longCommands, Supplier<Dispatcher> dispatchers) {
        this.waits = waits;
        this.longCommands = longCommands;
        this.offloadedSessions = ThreadLocal.withInitial(() -> new OffloadedSession(dispatchers.get()));
        longCommands.whenOverdue(this::refuseWaiting);
    }

    @Override
    public void offload(Call call, ClientLoop from) {
        var session = call.session();
        var client = OffloadedSession.Client.of(session);
        int arguments = call.count();
        var request = call.takeRequest();
        var control = call.control();
        Runnable atEnd = session.isQueueing() ? () -> control.discard(session) : () -> {};
        int keptBytes = Objects.requireNonNullElse(request.unwrap(), request).capacity(); // a slice keeps its buffer
        var pending = new PendingCommand(session, from, keptBytes, atEnd);
        session.await(pending);
        threads.execute(new Task(call.command(), client, request, arguments, pending));
        refuseWaiting();
    }

    @Override
    public void serve(KeyWaits.Queue queue) {
        queue.isSlow = true;
        if (!isWakerScheduled.getAndSet(true)) {
            waker.execute(this::serveSlowQueues);
        }
    }

    private void serveSlowQueues() {
        isWakerScheduled.set(false);
        for (var queue : waits.queues(-1)) {
            if (queue.isSlow) {
                queue.isSlow = false;
                var longCommand = longCommands.begin(false);
                try {
                    offloadedSessions.get().serve(queue);
                } finally {
                    longCommand.end();
                }
            }
        }
    }

    /// Replies BUSY to the queued commands if all worker threads are occupied by scripts that take too long.
    private void refuseWaiting() {
        if (longCommands.overdueCount() >= COUNT) {
            var refused = new ArrayList<Runnable>();
            waiting.drainTo(refused);
            refused.forEach(task -> ((Task) task).refuse());
        }
    }

    /// Called when a client has left. Its command still runs, unless too many such commands wait.
    private void limitAbandoned() {
        int count = 0;
        long bytes = 0;
        for (var next : waiting) {
            if (next instanceof Task task && task.pending.isCancelled) {
                boolean isTooMuch = ++count > ABANDONED_MAX || bytes > ABANDONED_BYTES_MAX;
                bytes += task.bytes;
                if (isTooMuch && waiting.remove(task)) {
                    task.refuse();
                }
            }
        }
    }

    /// A command that runs or waits for a thread.
    private final class Task implements Runnable {
        private final Command command;
        private final OffloadedSession.Client client;
        private final ByteBuf request;
        private final int arguments;
        private final PendingCommand pending;
        private final long bytes;

        Task(Command command, OffloadedSession.Client client, ByteBuf request, int arguments, PendingCommand pending) {
            this.command = command;
            this.client = client;
            this.request = request;
            this.arguments = arguments;
            this.pending = pending;
            this.bytes = ClientBudget.of(pending.session);
        }

        @Override
        public void run() {
            awaitDelivery();
            var longCommand = longCommands.begin(command.looksElsewhere);
            OffloadedSession.Reply reply = null;
            try {
                var offloaded = offloadedSessions.get();
                pending.offloaded = offloaded;
                reply = offloaded.run(client, pending, request, arguments);
            } catch (CommandException refused) {
                pending.failure = refused;
            } catch (RuntimeException | AssertionError e) {
                LOG.log(Level.SEVERE, "Command " + command + " failed because of a bug in Redpoll", e);
            } finally {
                pending.offloaded = null;
                longCommand.end();
                end(reply);
            }
        }

        void refuse() {
            var copy = client.transaction();
            if (copy != null) {
                copy.release();
            }
            pending.failure = command.name.equals("exec")
                    ? CommandException.execAborted(CommandException.BUSY)
                    : CommandException.BUSY;
            end(null);
        }

        private void end(OffloadedSession.@Nullable Reply reply) {
            request.release();
            deliver(reply, pending);
        }
    }

    /// A reply counts towards the limits of its client only when it has reached the event loop, which may be busy.
    private void awaitDelivery() {
        while (undeliveredBytes.get() > UNDELIVERED_BYTES_MAX
                && MemoryCeiling.PROCESS.isNearCeiling()
                && !threads.isShutdown()) {
            LockSupport.parkNanos(DELIVERY_POLL_NS);
        }
    }

    /// @param reply null if the command did not run, or failed because of a bug in the server
    private void deliver(OffloadedSession.@Nullable Reply reply, PendingCommand pending) {
        int bytes = reply == null || reply.bytes() == null ? 0 : reply.bytes().capacity();
        undeliveredBytes.addAndGet(bytes);
        try {
            pending.session.connection().execute(() -> {
                undeliveredBytes.addAndGet(-bytes);
                pending.end(reply);
            });
        } catch (RejectedExecutionException closed) {
            release(reply); // the node is shutting down
        }
    }

    private static void release(OffloadedSession.@Nullable Reply reply) {
        if (reply != null) {
            reply.release();
        }
    }

    /// A session's wait for its command to finish on a worker thread. Used on the session's event loop.
    private final class PendingCommand implements Waiting, CommandOrigin {
        private final Session session;
        private final ClientLoop loop;
        private final int requestBytes;
        private final Runnable atEnd;

        /// The worker's session, which builds the reply; null unless the command is running.
        private volatile @Nullable OffloadedSession offloaded;

        /// The error to send if the command produces no reply.
        private CommandException failure = CommandException.INTERNAL;

        private volatile boolean isCancelled;

        /// Whether the command has begun to wait for keys. That wait sends the reply.
        private boolean isBlocked;

        /// The error with which the command must end if it blocks; null if there is none.
        private volatile @Nullable CommandException interruption;

        /// @param atEnd completes the command before its session continues
        PendingCommand(Session session, ClientLoop loop, int requestBytes, Runnable atEnd) {
            this.session = session;
            this.loop = loop;
            this.requestBytes = requestBytes;
            this.atEnd = atEnd;
        }

        @Override
        public long bytes() {
            var workerSession = offloaded;
            return requestBytes + (workerSession == null ? 0L : workerSession.replyBytes());
        }

        @Override
        public void cancel() {
            isCancelled = true;
            limitAbandoned();
        }

        /// A command that is running cannot be ended. If the node's role has changed, it must not block afterwards.
        @Override
        public boolean unblock(@Nullable CommandException error) {
            if (error == CommandException.UNBLOCKED) {
                interruption = error;
            }
            return false;
        }

        @Override
        public ClientLoop loop() {
            return loop;
        }

        @Override
        public boolean continueWith(KeyWait wait) {
            isBlocked = !isCancelled;
            if (isBlocked) {
                session.awaitNext(wait);
                session.connection().resume(); // which closes it if its input has ended
                var error = interruption;
                if (error != null) {
                    wait.unblock(error);
                }
            }
            return isBlocked;
        }

        void end(OffloadedSession.@Nullable Reply reply) {
            if (isBlocked
                    && reply != null
                    && reply.position() > session.dependencies().writtenPosition()) {
                session.dependencies().writtenPosition(reply.position()); // XREADGROUP has created its consumer
            }
            if (isCancelled || isBlocked) {
                release(reply);
                return;
            }
            if (reply == null) {
                if (!session.isWaitMuted()) {
                    session.reply().error(failure.wire());
                }
            } else {
                if (session.isWaitMuted()) {
                    reply.release();
                } else if (reply.bytes() != null) {
                    session.dependencies().sawData(reply.masterPeriod());
                    session.reply().append(reply.bytes());
                }
                session.db(reply.db());
                session.options().readonly(reply.isReadonly());
                if (reply.position() > 0) {
                    session.dependencies().writtenPosition(reply.position());
                }
            }
            atEnd.run();
            session.wake();
        }
    }

    /// Stops the threads, and waits until no command uses the data any more.
    @Override
    public void close() {
        threads.shutdownNow();
        waker.shutdownNow();
        threads.close();
        waker.close();
    }
}
