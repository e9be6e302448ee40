package io.redpoll.node.session;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// The clients that are connected. Safe for any thread.
public final class Sessions {

    private final SurplusConnections surplusConnections = new SurplusConnections();

    private final Map<Long, Session> sessionsById = new ConcurrentHashMap<>();
    private final AtomicLong lastClientId = new AtomicLong();
    private final ClientBudget budget;
    private volatile long lastClientIdAtStatsReset;
    private final LongAdder rejectedConnectionCount = new LongAdder();
    private final LongAdder outputLimitDisconnections = new LongAdder();
    private final LongAdder queryLimitDisconnections = new LongAdder();
    private final LongAdder socketReadCount = new LongAdder();
    private final LongAdder socketWriteCount = new LongAdder();
    private final LongAdder bytesReceived = new LongAdder();
    private final LongAdder bytesSent = new LongAdder();

    public Sessions() {
        this(new ClientBudget.Limits() {});
    }

    public Sessions(ClientBudget.Limits limits) {
        budget = new ClientBudget(limits, sessionsById);
    }

    /// The budget that limits the memory of these clients.
    public ClientBudget budget() {
        return budget;
    }

    /// A new id, from 1. Ids are never used again.
    public long nextClientId() {
        return lastClientId.incrementAndGet();
    }

    public void add(Session session) {
        sessionsById.put(session.id(), session);
    }

    public void remove(Session session) {
        sessionsById.remove(session.id());
    }

    /// Removes a client and closes it at once, from any thread.
    public void kill(Session session) {
        remove(session);
        session.kill();
    }

    public SurplusConnections surplusConnections() {
        return surplusConnections;
    }

    public @Nullable Session find(long clientId) {
        return sessionsById.get(clientId);
    }

    public int count() {
        return sessionsById.size();
    }

    /// Clients accepted since the start, or since [#resetCounts()].
    public long acceptedConnectionCount() {
        return lastClientId.get() - lastClientIdAtStatsReset;
    }

    /// Counts a client that was refused because there were too many.
    public void countRejectedConnection() {
        rejectedConnectionCount.increment();
    }

    public long rejectedConnectionCount() {
        return rejectedConnectionCount.sum();
    }

    /// Counts a client that was closed by `client-output-buffer-limit`.
    public void countOutputLimitDisconnection() {
        outputLimitDisconnections.increment();
    }

    public long outputLimitDisconnections() {
        return outputLimitDisconnections.sum();
    }

    /// Counts a client that was closed by `client-query-buffer-limit`.
    public void countQueryLimitDisconnection() {
        queryLimitDisconnections.increment();
    }

    public long queryLimitDisconnections() {
        return queryLimitDisconnections.sum();
    }

    /// Counts bytes that a client sent.
    public void countBytesReceived(int bytes) {
        socketReadCount.increment();
        bytesReceived.add(bytes);
    }

    /// Counts bytes that were sent to a client.
    public void countBytesSent(int bytes) {
        socketWriteCount.increment();
        bytesSent.add(bytes);
    }

    /// Number of reads from client connections.
    public long socketReadCount() {
        return socketReadCount.sum();
    }

    /// Number of writes to client connections.
    public long socketWriteCount() {
        return socketWriteCount.sum();
    }

    /// Sets the counters to zero that CONFIG RESETSTAT resets.
    public void resetCounts() {
        lastClientIdAtStatsReset = lastClientId.get();
        rejectedConnectionCount.reset();
        socketReadCount.reset();
        socketWriteCount.reset();
        bytesReceived.reset();
        bytesSent.reset();
    }

    public long bytesReceived() {
        return bytesReceived.sum();
    }

    public long bytesSent() {
        return bytesSent.sum();
    }

    /// Closes the connections of all clients except replicas, each after its command in progress. Returns at once.
    public void disconnectAllButReplicas() {
        for (var session : all()) {
            if (!session.isReplica()) {
                session.connection().closeAfterCommand();
            }
        }
    }

    /// All clients, in no particular order. Clients that connect or disconnect meanwhile may be missing.
    public Collection<Session> all() {
        return sessionsById.values();
    }
}
