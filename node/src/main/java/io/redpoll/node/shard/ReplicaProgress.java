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
    private static final long NEVER_NS = TimeUnit.HOURS.toNanos(1);

    private volatile long received;
    private volatile long durable;
    private volatile boolean isDiskFull;
    private volatile long heardAtNs;

    /// The send time of the last message that the replica has acknowledged.
    private volatile long confirmedAtNs;

    /// The send time of the last message that needs an acknowledgement.
    private volatile long askedAtNs;

    /// The latest time at which a reply to a client began to wait for this replica's acknowledgement.
    private final AtomicLong confirmFromNs;

    public ReplicaProgress(long nowNs) {
        heardAtNs = nowNs;
        confirmedAtNs = nowNs - NEVER_NS;
        askedAtNs = confirmedAtNs;
        confirmFromNs = new AtomicLong(confirmedAtNs);
    }

    /// The journal position up to which the replica has acknowledged all records.
    public long received() {
        return received;
    }

    /// The journal position up to which the replica has all records on disk.
    public long durable() {
        return durable;
    }

    public boolean isDiskFull() {
        return isDiskFull;
    }

    public long heardAtNs() {
        return heardAtNs;
    }

    /// Counts the replica as connected, without an acknowledgement.
    public void heard(long nowNs) {
        heardAtNs = nowNs;
    }

    /// A time at which the replica still recognized this node as its master.
    public long confirmedAtNs() {
        return confirmedAtNs;
    }

    /// Called when the replica continues from a position that both journals have.
    public void resumedAt(long position) {
        received = position;
    }

    /// Requests an acknowledgement of a message that is sent after this time.
    public void confirm(long atNs) {
        confirmFromNs.accumulateAndGet(atNs, (known, asked) -> asked - known > 0 ? asked : known);
    }

    /// Whether a message must be sent now to get an acknowledgement. Only one such message is in flight at a time; the
    /// next message covers all confirmations that were requested meanwhile.
    public boolean isConfirmationDue() {
        return confirmFromNs.get() - askedAtNs > 0 && confirmedAtNs - askedAtNs >= 0;
    }

    /// Called before sending a message that the replica will acknowledge.
    public void asked(long atNs) {
        askedAtNs = atNs;
    }

    public void acknowledged(Ack ack, long nowNs) {
        received = ack.getReceived();
        durable = ack.getDurable();
        if (isDiskFull != ack.getDiskFull()) {
            isDiskFull = ack.getDiskFull();
        }
        heardAtNs = nowNs;
        if (ack.getSentAtNs() != 0) {
            confirmedAtNs = ack.getSentAtNs();
        }
    }
}
