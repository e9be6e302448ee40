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
    private static final int THREAD_COUNT = 4;

    /// The limits for queued commands whose clients have left, and which therefore count towards no other limit.
    private static final int ABANDONED_TASKS_MAX = 64;

    private static final int ABANDONED_TASK_BYTES_MAX = 8 << 20;

    /// With more bytes of replies that wait for their event loops, and little free memory, no further command begins.
    private static final int UNDELIVERED_REPLY_BYTES_MAX = 2 << 20;

    private static final long DELIVERY_POLL_NS = 1_000_000;

    private final LongCommands longRunningCommands;
    private final AtomicLong undeliveredReplyBytes = new AtomicLong();
    private final ThreadLocal<OffloadedSession> offloadedSessions;
    private final BlockingQueue<Runnable> queuedTasks = new LinkedBlockingQueue<>();
    private final ExecutorService workerExecutor = new ThreadPoolExecutor(
            THREAD_COUNT,
            THREAD_COUNT,
            0,
            TimeUnit.SECONDS,
            queuedTasks,
            Thread.ofPlatform().name("worker-", 0).daemon().factory());

    /// Serves blocked clients whose commands are slow. They do not queue behind other commands.
    private final ExecutorService blockedClientExecutor = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("waker").daemon().factory());

    private final AtomicBoolean isWakerScheduled = new AtomicBoolean();
    private final KeyWaits keyWaits;

    /// @param dispatcherFactory creates the dispatcher of a thread
    Workers(KeyWaits keyWaits, LongCommands longRunningCommands, Supplier<Dispatcher> dispatcherFactory) {
        this.keyWaits = keyWaits;
        this.longRunningCommands = longRunningCommands;
        this.offloadedSessions = ThreadLocal.withInitial(() -> new OffloadedSession(dispatcherFactory.get()));
        longRunningCommands.setOverdueListener(this::replyBusyIfAllWorkersOverdue);
    }

    @Override
    public void offload(Call call, ClientLoop clientLoop) {
        var session = call.session();
        var client = OffloadedSession.Client.of(session);
        int argumentCount = call.count();
        var request = call.retainOrCopyRequest();
        var control = call.control();
        Runnable beforeResume = session.isInMulti() ? () -> control.discardTransaction(session) : () -> {};
        int retainedBytes =
                Objects.requireNonNullElse(request.unwrap(), request).capacity(); // a slice keeps its buffer
        var pendingCommand = new PendingCommand(session, clientLoop, retainedBytes, beforeResume);
        session.beginWait(pendingCommand);
        workerExecutor.execute(new Task(call.command(), client, request, argumentCount, pendingCommand));
        replyBusyIfAllWorkersOverdue();
    }

    @Override
    public void serveBlockedClients(KeyWaits.Queue queue) {
        queue.needsWorkerThread = true;
        if (!isWakerScheduled.getAndSet(true)) {
            blockedClientExecutor.execute(this::serveSlowBlockedClients);
        }
    }

    private void serveSlowBlockedClients() {
        isWakerScheduled.set(false);
        for (var queue : keyWaits.queuesOfDb(-1)) {
            if (queue.needsWorkerThread) {
                queue.needsWorkerThread = false;
                var longCommand = longRunningCommands.registerRunningCommand(false);
                try {
                    offloadedSessions.get().serveBlockedClients(queue);
                } finally {
                    longCommand.end();
                }
            }
        }
    }

    /// Replies BUSY to the queued commands if all worker threads are occupied by scripts that take too long.
    private void replyBusyIfAllWorkersOverdue() {
        if (longRunningCommands.overdueCount() >= THREAD_COUNT) {
            var rejectedTasks = new ArrayList<Runnable>();
            queuedTasks.drainTo(rejectedTasks);
            rejectedTasks.forEach(task -> ((Task) task).failWithBusyError());
        }
    }

    /// Called when a client has left. Its command still runs, unless too many such commands wait.
    private void dropExcessAbandonedTasks() {
        int abandonedCount = 0;
        long abandonedBytes = 0;
        for (var queuedTask : queuedTasks) {
            if (queuedTask instanceof Task task && task.pendingCommand.isCancelled) {
                boolean isOverLimit =
                        ++abandonedCount > ABANDONED_TASKS_MAX || abandonedBytes > ABANDONED_TASK_BYTES_MAX;
                abandonedBytes += task.clientMemoryBytes;
                if (isOverLimit && queuedTasks.remove(task)) {
                    task.failWithBusyError();
                }
            }
        }
    }

    /// A command that runs or waits for a thread.
    private final class Task implements Runnable {
        private final Command command;
        private final OffloadedSession.Client clientState;
        private final ByteBuf request;
        private final int argumentCount;
        private final PendingCommand pendingCommand;
        private final long clientMemoryBytes;

        Task(
                Command command,
                OffloadedSession.Client clientState,
                ByteBuf request,
                int argumentCount,
                PendingCommand pendingCommand) {
            this.command = command;
            this.clientState = clientState;
            this.request = request;
            this.argumentCount = argumentCount;
            this.pendingCommand = pendingCommand;
            this.clientMemoryBytes = ClientBudget.bytesHeldBy(pendingCommand.session);
        }

        @Override
        public void run() {
            awaitReplyDelivery();
            var longCommand = longRunningCommands.registerRunningCommand(command.usesUndeclaredKeys);
            OffloadedSession.Reply reply = null;
            try {
                var offloadedSession = offloadedSessions.get();
                pendingCommand.offloadedSession = offloadedSession;
                reply = offloadedSession.runCommand(clientState, pendingCommand, request, argumentCount);
            } catch (CommandException refused) {
                pendingCommand.failure = refused;
            } catch (RuntimeException | AssertionError e) {
                LOG.log(Level.SEVERE, "Command " + command + " failed because of a bug in Redpoll", e);
            } finally {
                pendingCommand.offloadedSession = null;
                longCommand.end();
                releaseRequestAndDeliver(reply);
            }
        }

        void failWithBusyError() {
            var transactionCopy = clientState.transaction();
            if (transactionCopy != null) {
                transactionCopy.release();
            }
            pendingCommand.failure = command.name.equals("exec")
                    ? CommandException.execAborted(CommandException.BUSY_SCRIPT)
                    : CommandException.BUSY_SCRIPT;
            releaseRequestAndDeliver(null);
        }

        private void releaseRequestAndDeliver(OffloadedSession.@Nullable Reply reply) {
            request.release();
            deliverReply(reply, pendingCommand);
        }
    }

    /// A reply counts towards the limits of its client only when it has reached the event loop, which may be busy.
    private void awaitReplyDelivery() {
        while (undeliveredReplyBytes.get() > UNDELIVERED_REPLY_BYTES_MAX
                && MemoryCeiling.PROCESS.isNearCeiling()
                && !workerExecutor.isShutdown()) {
            LockSupport.parkNanos(DELIVERY_POLL_NS);
        }
    }

    /// @param reply null if the command did not run, or failed because of a bug in the server
    private void deliverReply(OffloadedSession.@Nullable Reply reply, PendingCommand pendingCommand) {
        int replyBytes =
                reply == null || reply.bytes() == null ? 0 : reply.bytes().capacity();
        undeliveredReplyBytes.addAndGet(replyBytes);
        try {
            pendingCommand.session.connection().execute(() -> {
                undeliveredReplyBytes.addAndGet(-replyBytes);
                pendingCommand.completeWithReply(reply);
            });
        } catch (RejectedExecutionException closed) {
            releaseReply(reply); // the node is shutting down
        }
    }

    private static void releaseReply(OffloadedSession.@Nullable Reply reply) {
        if (reply != null) {
            reply.release();
        }
    }

    /// A session's wait for its command to finish on a worker thread. Used on the session's event loop.
    private final class PendingCommand implements Waiting, CommandOrigin {
        private final Session session;
        private final ClientLoop clientLoop;
        private final int requestBytes;
        private final Runnable beforeResume;

        /// The worker's session, which builds the reply; null unless the command is running.
        private volatile @Nullable OffloadedSession offloadedSession;

        /// The error to send if the command produces no reply.
        private CommandException failure = CommandException.INTERNAL_ERROR;

        private volatile boolean isCancelled;

        /// Whether the command has begun to wait for keys. That wait sends the reply.
        private boolean isBlockedOnKeys;

        /// The error with which the command must end if it blocks; null if there is none.
        private volatile @Nullable CommandException errorIfBlocked;

        /// @param beforeResume completes the command before its session continues
        PendingCommand(Session session, ClientLoop clientLoop, int requestBytes, Runnable beforeResume) {
            this.session = session;
            this.clientLoop = clientLoop;
            this.requestBytes = requestBytes;
            this.beforeResume = beforeResume;
        }

        @Override
        public long retainedBytes() {
            var workerSession = offloadedSession;
            return requestBytes + (workerSession == null ? 0L : workerSession.replyBufferCapacity());
        }

        @Override
        public void cancel() {
            isCancelled = true;
            dropExcessAbandonedTasks();
        }

        /// A command that is running cannot be ended. If the node's role has changed, it must not block afterwards.
        @Override
        public boolean tryUnblock(@Nullable CommandException error) {
            if (error == CommandException.UNBLOCKED_BY_ROLE_CHANGE) {
                errorIfBlocked = error;
            }
            return false;
        }

        @Override
        public ClientLoop clientLoop() {
            return clientLoop;
        }

        @Override
        public boolean blockClientOn(KeyWait wait) {
            isBlockedOnKeys = !isCancelled;
            if (isBlockedOnKeys) {
                session.replaceWait(wait);
                session.connection().resumeRequests(); // which closes it if its input has ended
                var error = errorIfBlocked;
                if (error != null) {
                    wait.tryUnblock(error);
                }
            }
            return isBlockedOnKeys;
        }

        void completeWithReply(OffloadedSession.@Nullable Reply reply) {
            if (isBlockedOnKeys
                    && reply != null
                    && reply.lastWritePosition() > session.replyDependencies().lastWritePosition()) {
                session.replyDependencies()
                        .noteLastWritePosition(reply.lastWritePosition()); // XREADGROUP has created its consumer
            }
            if (isCancelled || isBlockedOnKeys) {
                releaseReply(reply);
                return;
            }
            if (reply == null) {
                if (!session.isBlockedCommandReplyMuted()) {
                    session.reply().error(failure.wireBytes());
                }
            } else {
                if (session.isBlockedCommandReplyMuted()) {
                    reply.release();
                } else if (reply.bytes() != null) {
                    session.replyDependencies().noteDataRead(reply.masterGeneration());
                    session.reply().appendAndRelease(reply.bytes());
                }
                session.selectDb(reply.db());
                session.options().setReadonly(reply.isReadonly());
                if (reply.lastWritePosition() > 0) {
                    session.replyDependencies().noteLastWritePosition(reply.lastWritePosition());
                }
            }
            beforeResume.run();
            session.endWaitAndResume();
        }
    }

    /// Stops the threads, and waits until no command uses the data any more.
    @Override
    public void close() {
        workerExecutor.shutdownNow();
        blockedClientExecutor.shutdownNow();
        workerExecutor.close();
        blockedClientExecutor.close();
    }
}
