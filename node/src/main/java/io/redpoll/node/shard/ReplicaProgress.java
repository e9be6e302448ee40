package io.redpoll.node.shard;

import io.redpoll.proto.rpc.Ack;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// What a master knows of one replica: its position in the journal, and the last time at which it still followed
/// this master.
///
/// To find out whether it is still the master, a master asks its replicas with the next message that it sends.
/// Each acknowledgement echoes the send time of the last message, which proves that the replica still followed at
/// that time. Safe for any thread.
public final class ReplicaProgress {
    /// Subtracted from the current time to get an initial time that is earlier than anything a client waits for.
    private static final long AGE_MEANING_NEVER_NS = TimeUnit.HOURS.toNanos(1);

    private volatile long receivedPosition;
    private volatile long durablePosition;
    private volatile boolean isDiskFull;
    private volatile long lastHeardAtNs;

    /// The send time of the last message that the replica has acknowledged.
    private volatile long masterConfirmedAsOfNs;

    /// The send time of the last message that needs an acknowledgement.
    private volatile long ackRequestSentAtNs;

    /// The latest time at which a reply to a client began to wait for this replica's acknowledgement.
    private final AtomicLong confirmationWantedAtNs;

    public ReplicaProgress(long nowNs) {
        lastHeardAtNs = nowNs;
        masterConfirmedAsOfNs = nowNs - AGE_MEANING_NEVER_NS;
        ackRequestSentAtNs = masterConfirmedAsOfNs;
        confirmationWantedAtNs = new AtomicLong(masterConfirmedAsOfNs);
    }

    /// The journal position up to which the replica has acknowledged all records.
    public long receivedPosition() {
        return receivedPosition;
    }

    /// The journal position up to which the replica has all records on disk.
    public long durablePosition() {
        return durablePosition;
    }

    public boolean isDiskFull() {
        return isDiskFull;
    }

    public long lastHeardAtNs() {
        return lastHeardAtNs;
    }

    /// Counts the replica as connected, without an acknowledgement.
    public void noteMessageReceived(long nowNs) {
        lastHeardAtNs = nowNs;
    }

    /// A time at which the replica still recognized this node as its master.
    public long masterConfirmedAsOfNs() {
        return masterConfirmedAsOfNs;
    }

    /// Called when the replica continues from a position that both journals have.
    public void onPartialSync(long position) {
        receivedPosition = position;
    }

    /// Requests an acknowledgement of a message that is sent after this time.
    public void requestConfirmation(long asOfNs) {
        confirmationWantedAtNs.accumulateAndGet(asOfNs, (known, asked) -> asked - known > 0 ? asked : known);
    }

    /// Whether a message must be sent now to get an acknowledgement. Only one such message is in flight at a time; the
    /// next message covers all confirmations that were requested meanwhile.
    public boolean isConfirmationDue() {
        return confirmationWantedAtNs.get() - ackRequestSentAtNs > 0 && masterConfirmedAsOfNs - ackRequestSentAtNs >= 0;
    }

    /// Called before sending a message that the replica will acknowledge.
    public void markAckRequestSent(long atNs) {
        ackRequestSentAtNs = atNs;
    }

    public void onAck(Ack ack, long nowNs) {
        receivedPosition = ack.getReceived();
        durablePosition = ack.getDurable();
        if (isDiskFull != ack.getDiskFull()) {
            isDiskFull = ack.getDiskFull();
        }
        lastHeardAtNs = nowNs;
        if (ack.getSentAtNs() != 0) {
            masterConfirmedAsOfNs = ack.getSentAtNs();
        }
    }
}
