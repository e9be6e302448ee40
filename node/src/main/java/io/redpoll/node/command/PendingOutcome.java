package io.redpoll.node.command;

import io.redpoll.node.session.Waiting;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.resp.RespWriter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Blocks a client until other processes have made a decision, without blocking its event loop. A transaction
/// runs on a worker thread, which waits itself, so that the commands take effect and reply in order.
public final class PendingOutcome implements Waiting {
    private volatile boolean isCancelled;

    private PendingOutcome() {}

    /// Blocks the session, then replies with OK, or the error that the outcome contains.
    ///
    /// @param task starts the work; its outcome is null for success, otherwise the reason of the refusal
    /// @throws CommandException if there is too much [BackgroundWork]; the task is not started then
    public static void await(Call call, Supplier<CompletableFuture<@Nullable String>> task) {
        await(call, 0, task, RespWriter::ok);
    }

    /// Like [#await(Call, Supplier)].
    ///
    /// @param dataBytes the heap memory that the work keeps, in addition to the call's arguments
    /// @param writeSuccessReply writes the reply if the outcome is null
    public static void await(
            Call call,
            long dataBytes,
            Supplier<CompletableFuture<@Nullable String>> task,
            Consumer<RespWriter> writeSuccessReply) {
        var work = BackgroundWork.admit(dataBytes + call.requireArgumentsFitHeap(1));
        CompletableFuture<@Nullable String> outcome;
        try {
            outcome = task.get();
        } catch (RuntimeException e) {
            work.release();
            throw e;
        }
        var session = call.session();
        var reason = outcome.exceptionally(failure -> "the sentinels do not answer: " + ErrorText.of(failure));
        if (session.isOffloaded()) {
            var _ = reason.thenRun(work::release);
            writeOutcomeReply(session.reply(), awaitOnWorker(reason), writeSuccessReply);
            return;
        }
        var waiting = new PendingOutcome();
        session.beginWait(waiting);
        var ignored = reason.thenAccept(refusal -> work.releaseOnReply(session.connection(), () -> {
            if (!waiting.isCancelled) {
                session.replyAndWake(reply -> writeOutcomeReply(reply, refusal, writeSuccessReply));
            }
        }));
    }

    /// Waits on a worker thread, which is interrupted when the node shuts down.
    private static @Nullable String awaitOnWorker(CompletableFuture<@Nullable String> reason) {
        try {
            return reason.get();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return "interrupted";
        } catch (ExecutionException impossible) {
            throw new AssertionError(impossible);
        }
    }

    private static void writeOutcomeReply(
            RespWriter reply, @Nullable String reason, Consumer<RespWriter> writeSuccessReply) {
        if (reason == null) {
            writeSuccessReply.accept(reply);
        } else {
            reply.error("ERR " + reason);
        }
    }

    @Override
    public void cancel() {
        isCancelled = true;
    }
}
