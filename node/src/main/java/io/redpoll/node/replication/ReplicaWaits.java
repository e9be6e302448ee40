package io.redpoll.node.replication;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.replication.psync.PsyncReplicas;
import io.redpoll.node.replication.stream.AcknowledgementListener;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Waiting;
import io.redpoll.proto.resp.RespWriter;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The sessions that are blocked in WAIT or WAITAOF. No thread blocks: the thread that receives an acknowledgement
/// resumes the sessions that now have enough acknowledgements.
final class ReplicaWaits implements AcknowledgementListener {
    private final ConnectedReplicas connectedReplicas;
    private final PsyncReplicas psyncReplicas;
    private final LocalData localDataset;
    private final Journal journal;
    private final Set<Wait> pendingWaits = ConcurrentHashMap.newKeySet();

    ReplicaWaits(ConnectedReplicas connectedReplicas, PsyncReplicas psyncReplicas, LocalData localDataset) {
        this.connectedReplicas = connectedReplicas;
        this.psyncReplicas = psyncReplicas;
        this.localDataset = localDataset;
        this.journal = localDataset.journal();
        journal.file().addDurableListener(position -> resumeSatisfiedWaits());
    }

    @Override
    public void onReplicaAck() {
        resumeSatisfiedWaits();
    }

    /// Blocks a session whose WAIT cannot be answered at once. Called on the session's event loop.
    ///
    /// @param timeoutMs 0 for no timeout
    void blockUntilReplicated(Session session, int replicas, long timeoutMs) {
        blockSession(new Wait(session, false, 0, replicas), timeoutMs);
    }

    /// Like [#blockUntilReplicated(Session, int, long)], for WAITAOF.
    void blockUntilDurable(Session session, int local, int replicas, long timeoutMs) {
        blockSession(new Wait(session, true, local, replicas), timeoutMs);
    }

    private void blockSession(Wait wait, long timeoutMs) {
        wait.session.beginWait(wait);
        pendingWaits.add(wait);
        if (wait.replicas > 0) {
            // Replicas otherwise acknowledge only periodically.
            connectedReplicas
                    .quorum()
                    .requestImmediateAcks(localDataset.monotonicClock().nowNs());
            psyncReplicas.askForAcknowledgements(wait.position);
        }
        if (timeoutMs > 0) {
            wait.timeout = wait.session.connection().schedule(() -> wait.end(null), timeoutMs);
        }
        if (wait.isReadyToReply()) {
            wait.end(null);
        }
    }

    /// Resumes the sessions whose wait is over.
    private void resumeSatisfiedWaits() {
        if (pendingWaits.isEmpty()) {
            return;
        }
        for (var wait : pendingWaits) {
            if (wait.isReadyToReply()) {
                wait.end(null);
            }
        }
    }

    /// Called when this node is not the master any more, so that no replica will send acknowledgements.
    void failAllWaits(CommandException reason) {
        for (var wait : pendingWaits) {
            wait.end(reason);
        }
    }

    /// 1 if this node's own append-only file has the journal up to a position, otherwise 0.
    int local(long position) {
        long durable = journal.file().durable();
        return durable > 0 && durable >= position ? 1 : 0;
    }

    private final class Wait implements Waiting {
        private final Session session;
        private final long position;
        private final boolean durable;
        private final int local;
        private final int replicas;
        private final AtomicBoolean isEnded = new AtomicBoolean();

        /// Used only by the session's event loop, so that a wait cannot end before its timeout is known.
        private @Nullable Future<?> timeout;

        Wait(Session session, boolean durable, int local, int replicas) {
            this.session = session;
            // the journal may have been replaced by a shorter one
            this.position = Math.min(session.replyDependencies().lastWritePosition(), journal.end());
            this.durable = durable;
            this.local = local;
            this.replicas = replicas;
        }

        boolean isReadyToReply() {
            return durable
                    ? lacksFile() || (local(position) >= local && connectedReplicas.durable(position) >= replicas)
                    : connectedReplicas.received(position) >= replicas;
        }

        /// Whether `appendonly` was switched off while the session waits for the file.
        private boolean lacksFile() {
            return local > 0 && !localDataset.recovery().appendOnlyFile().isEnabled();
        }

        void end(@Nullable CommandException error) {
            tryUnblock(error);
        }

        @Override
        public boolean tryUnblock(@Nullable CommandException error) {
            if (!isEnded.compareAndSet(false, true)) {
                return false;
            }
            pendingWaits.remove(this);
            session.connection().execute(() -> {
                cancelTimeout();
                if (session.currentWait() == this) {
                    session.replyAndWake(reply -> writeReply(reply, error));
                }
            });
            return true;
        }

        private void writeReply(RespWriter reply, @Nullable CommandException error) {
            if (error != null) {
                reply.error(error.wireBytes());
            } else if (lacksFile()) {
                reply.error(CommandException.WAITAOF_WITHOUT_APPENDONLY.wireBytes());
            } else if (durable) {
                reply.array(2);
                reply.integer(local(position));
                reply.integer(connectedReplicas.durable(position));
            } else {
                reply.integer(connectedReplicas.received(position));
            }
        }

        private void cancelTimeout() {
            var task = timeout;
            if (task != null) {
                task.cancel(false);
            }
        }

        @Override
        public boolean endsOnHalfClose() {
            return true;
        }

        @Override
        public void cancel() {
            isEnded.set(true);
            pendingWaits.remove(this);
            cancelTimeout();
        }
    }
}
