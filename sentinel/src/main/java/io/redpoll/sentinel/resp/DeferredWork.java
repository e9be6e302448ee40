package io.redpoll.sentinel.resp;

import io.grpc.StatusRuntimeException;
import io.redpoll.node.command.BackgroundWork;
import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.proto.resp.RespWriter;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Runs work for which a client waits and which must not block the event loop: changes that the group must commit, and
/// requests to other processes.
final class DeferredWork {
    private static final Logger LOG = Logger.getLogger(DeferredWork.class.getName());

    /// The threads that take a request to the leader.
    private static final int REQUEST_OVERHEAD_BYTES = 8 << 10;

    private static final int ARGUMENT_OVERHEAD_BYTES = 64;

    private DeferredWork() {}

    /// A blocking task that produces a reply.
    @FunctionalInterface
    interface Work {
        /// Runs on a thread of its own; may block.
        ///
        /// @return a function that writes the reply, on the session's event loop
        /// @throws CommandException to send an error instead of a reply
        Consumer<RespWriter> run() throws IOException, InterruptedException;
    }

    /// Makes the session wait until the work is done; its further requests are queued. The work must not use the call.
    ///
    /// @throws CommandException if there is too much [BackgroundWork]
    static void runInBackgroundAndReply(Call call, Work work) {
        var memoryReservation = BackgroundWork.chargeHeapOrRefuse(
                REQUEST_OVERHEAD_BYTES + (long) ARGUMENT_OVERHEAD_BYTES * call.count() + 2 * call.argumentBytesFrom(0));
        var session = call.session();
        session.beginWait(() -> {});
        Thread.ofVirtual().name("for client " + session.id()).start(() -> {
            Consumer<RespWriter> replyAction;
            try {
                replyAction = runCatchingErrors(work);
            } catch (Error fatal) {
                memoryReservation.release();
                throw fatal;
            }
            memoryReservation.releaseAndReplyOnClientLoop(session.connection(), () -> {
                if (!session.isClosing()) {
                    session.replyAndWake(replyAction);
                }
            });
        });
    }

    private static Consumer<RespWriter> runCatchingErrors(Work work) {
        try {
            return work.run();
        } catch (CommandException refused) {
            return reply -> reply.error(refused.wireBytes());
        } catch (StatusRuntimeException unanswered) {
            var text = "ERR " + unanswered.getStatus().getCode() + " from the sentinel that leads the group";
            return reply -> reply.error(text);
        } catch (InterruptedException end) {
            return reply -> reply.error("ERR this sentinel is shutting down");
        } catch (IOException noAgreement) {
            var text = "ERR " + String.valueOf(noAgreement.getMessage()).replace('\n', ' ');
            return reply -> reply.error(text);
        } catch (RuntimeException bug) {
            LOG.log(Level.SEVERE, "Internal error in a command", bug);
            return reply -> reply.error(CommandException.INTERNAL_ERROR.wireBytes());
        }
    }
}
