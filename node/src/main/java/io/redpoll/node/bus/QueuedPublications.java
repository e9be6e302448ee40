package io.redpoll.node.bus;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.Publication;
import java.util.IdentityHashMap;

/// Charges the messages in all [Outbox]es. A message that waits for many receivers is on the heap only once. Safe for
/// any thread.
final class QueuedPublications {
    static final QueuedPublications PROCESS_WIDE = new QueuedPublications(HeapBudget.CLIENTS.bytesMax() / 3);

    /// The heap of a message besides its bytes.
    private static final int MESSAGE_OVERHEAD_BYTES = 160;

    private static final int QUEUE_ENTRY_BYTES = 24;

    private final HeapAccount heapAccount;

    @GuardedBy("this")
    private final IdentityHashMap<Publication, Integer> queueCountByPublication = new IdentityHashMap<>();

    QueuedPublications(long bytesMax) {
        heapAccount = HeapBudget.CLIENTS.openAccount(bytesMax);
    }

    long bytesMax() {
        return heapAccount.bytesMax();
    }

    /// Charges a message for one more receiver; returns false if it does not fit.
    synchronized boolean tryChargeForQueueing(Publication publication) {
        boolean fits = heapAccount.tryCharge(bytesToCharge(publication));
        if (fits) {
            queueCountByPublication.merge(publication, 1, Integer::sum);
        }
        return fits;
    }

    synchronized void releaseAfterDequeueing(Publication publication) {
        queueCountByPublication.computeIfPresent(publication, (_, count) -> count == 1 ? null : count - 1);
        heapAccount.release(bytesToCharge(publication));
    }

    @GuardedBy("this")
    private int bytesToCharge(Publication publication) {
        return QUEUE_ENTRY_BYTES
                + (queueCountByPublication.containsKey(publication)
                        ? 0
                        : MESSAGE_OVERHEAD_BYTES + publication.getSerializedSize());
    }
}
