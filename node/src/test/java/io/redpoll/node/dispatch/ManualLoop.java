package io.redpoll.node.dispatch;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.TestDispatch;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.Await;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;

/// An event loop that a test runs step by step, and clients on it: no sockets, no threads, no waiting.
final class ManualLoop {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    private final Queue<Runnable> scheduled = new ConcurrentLinkedQueue<>();

    Client client(TestDispatch dispatch) {
        return client(dispatch.dispatcher());
    }

    Client client(Dispatcher dispatcher) {
        return new Client(dispatcher);
    }

    int pendingTasks() {
        return tasks.size();
    }

    int scheduledTasks() {
        return scheduled.size();
    }

    /// Runs the tasks that are due, including tasks that they add.
    void runTasks() {
        for (var task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    /// Like [#runTasks()], after the delays of all tasks that have been scheduled so far.
    void runScheduledTasks() {
        for (var task = scheduled.poll(); task != null; task = scheduled.poll()) {
            tasks.add(task);
        }
        runTasks();
    }

    final class Client extends DiscardingConnection {
        private final Dispatcher dispatcher;
        private final RespWriter reply = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        final Session session = new Session(1, this, reply, 0);
        private volatile boolean isOpen = true;
        private boolean mayHandOff;
        private boolean hasHandedOff;
        private boolean mayUseWorkers;
        private volatile boolean takesLargeReplies = true;

        private Client(Dispatcher dispatcher) {
            super("here");
            this.dispatcher = dispatcher;
            session.setAuthenticated(true);
        }

        /// The reply to a command line; empty if the command waits or is held back.
        String ask(String words) {
            var bytes = Slice.of(words + "\r\n");
            var requests = new Requests();
            new RespReader(RespLimits.INTERNAL).read(bytes.address(), bytes.address() + bytes.length(), requests, 1);
            dispatcher.run(session, requests);
            return takeReplies();
        }

        /// All replies since the last call.
        String takeReplies() {
            var bytes = reply.takeBuffer();
            if (bytes == null) {
                return "";
            }
            var text = bytes.toString(StandardCharsets.UTF_8);
            bytes.release();
            return text.strip();
        }

        /// Runs the loop until a worker thread's reply has arrived.
        String awaitReply() {
            Await.until("a reply", () -> {
                runTasks();
                return !session.isWaiting();
            });
            return takeReplies();
        }

        /// Lets its slow commands move to worker threads.
        void allowWorkers() {
            mayUseWorkers = true;
        }

        @Override
        public boolean sharesThread() {
            return mayUseWorkers;
        }

        /// Refuses large replies but stays open, as when the process has no room for them.
        void refuseLargeReplies() {
            takesLargeReplies = false;
        }

        @Override
        public boolean acceptReplyOrClose(long bytes) {
            return takesLargeReplies;
        }

        /// Lets its commands hand off the loop. No other thread runs it meanwhile.
        void allowHandoff() {
            mayHandOff = true;
        }

        @Override
        public boolean mayHandOffLoop() {
            return mayHandOff;
        }

        @Override
        public void handOffLoop() {
            hasHandedOff = true;
        }

        @Override
        public void close() {
            isOpen = false;
        }

        @Override
        public boolean isOpen() {
            return isOpen;
        }

        boolean hasHandedOff() {
            return hasHandedOff;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public Future<?> schedule(Runnable task, long delayMs) {
            var future = new CompletableFuture<>();
            scheduled.add(() -> {
                if (!future.isCancelled()) {
                    task.run();
                }
            });
            return future;
        }
    }
}
