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
    /// @param startTask starts the work; its outcome is null for success, otherwise the reason of the refusal
    /// @throws CommandException if there is too much [BackgroundWork]; the task is not started then
    public static void startAndReplyWhenDone(Call call, Supplier<CompletableFuture<@Nullable String>> startTask) {
        startAndReplyWhenDone(call, 0, startTask, RespWriter::ok);
    }

    /// Like [#startAndReplyWhenDone(Call, Supplier)].
    ///
    /// @param retainedHeapBytes the heap memory that the work keeps, in addition to the call's arguments
    /// @param writeSuccessReply writes the reply if the outcome is null
    public static void startAndReplyWhenDone(
            Call call,
            long retainedHeapBytes,
            Supplier<CompletableFuture<@Nullable String>> startTask,
            Consumer<RespWriter> writeSuccessReply) {
        var heapCharge = BackgroundWork.chargeHeapOrRefuse(retainedHeapBytes + call.requireArgumentsFitHeap(1));
        CompletableFuture<@Nullable String> outcome;
        try {
            outcome = startTask.get();
        } catch (RuntimeException e) {
            heapCharge.release();
            throw e;
        }
        var session = call.session();
        var failureReason = outcome.exceptionally(failure -> "the sentinels do not answer: " + ErrorText.of(failure));
        if (session.isOffloaded()) {
            var _ = failureReason.thenRun(heapCharge::release);
            writeOutcomeReply(session.reply(), awaitOnWorker(failureReason), writeSuccessReply);
            return;
        }
        var pendingOutcome = new PendingOutcome();
        session.beginWait(pendingOutcome);
        var ignored =
                failureReason.thenAccept(refusal -> heapCharge.releaseAndReplyOnClientLoop(session.connection(), () -> {
                    if (!pendingOutcome.isCancelled) {
                        session.replyAndWake(reply -> writeOutcomeReply(reply, refusal, writeSuccessReply));
                    }
                }));
    }

    /// Waits on a worker thread, which is interrupted when the node shuts down.
    private static @Nullable String awaitOnWorker(CompletableFuture<@Nullable String> failureReason) {
        try {
            return failureReason.get();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return "interrupted";
        } catch (ExecutionException impossible) {
            throw new AssertionError(impossible);
        }
    }

    private static void writeOutcomeReply(
            RespWriter reply, @Nullable String failureReason, Consumer<RespWriter> writeSuccessReply) {
        if (failureReason == null) {
            writeSuccessReply.accept(reply);
        } else {
            reply.error("ERR " + failureReason);
        }
    }

    @Override
    public void cancel() {
        isCancelled = true;
    }
}
