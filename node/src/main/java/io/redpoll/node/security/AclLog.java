package io.redpoll.node.security;

import io.redpoll.node.command.Authorization;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.RecentEntries;
import io.redpoll.node.session.Session;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.IntSupplier;

/// The refused logins and commands that ACL LOG shows, the latest first. Safe for any thread.
public final class AclLog {
    /// The same refusal within this time is counted in one entry, as in Redis.
    private static final long GROUPING_WINDOW_MS = 60_000;

    private final IntSupplier entriesMax;
    private final Function<Session, String> describeClient;
    private final Clock clock;
    private final AuditLog auditLog;
    private final RecentEntries<Entry> entries = new RecentEntries<>(
            entry -> (long) entry.deniedObject.length() + entry.userName.length() + entry.clientInfo.length());
    private final Map<Denial.Reason, LongAdder> denialCounts = new EnumMap<>(Denial.Reason.class);
    private long nextEntryId;

    /// One refusal, or several equal ones.
    ///
    /// @param clientInfo in the format of CLIENT LIST, at the last refusal
    record Entry(
            long id,
            long repeatCount,
            Denial.Reason reason,
            Authorization.Context context,
            String deniedObject,
            String userName,
            long createdAtMs,
            long updatedAtMs,
            String clientInfo) {
        boolean isSameDenial(Denial denial, Authorization.Context otherContext, String otherUserName) {
            return reason == denial.reason()
                    && context == otherContext
                    && deniedObject.equals(denial.deniedObject())
                    && userName.equals(otherUserName);
        }
    }

    /// @param entriesMax `acllog-max-len`
    /// @param describeClient returns a client in the format of CLIENT LIST
    public AclLog(IntSupplier entriesMax, Function<Session, String> describeClient, Clock clock, AuditLog auditLog) {
        this.entriesMax = entriesMax;
        this.describeClient = describeClient;
        this.clock = clock;
        this.auditLog = auditLog;
        for (var reason : Denial.Reason.values()) {
            denialCounts.put(reason, new LongAdder());
        }
    }

    /// How often something was refused for this reason since the start, or since [#resetDenialCounts()].
    public long denialCount(Denial.Reason reason) {
        return Objects.requireNonNull(denialCounts.get(reason)).sum();
    }

    /// Resets the counters of refusals, for CONFIG RESETSTAT.
    public void resetDenialCounts() {
        denialCounts.values().forEach(LongAdder::reset);
    }

    /// Logs a successful login.
    void logLogin(String userName, Session client) {
        auditLog.logLogin(client, userName, true);
    }

    /// Logs a refusal.
    void logDenial(Denial denial, Authorization.Context context, String userName, Session client) {
        Objects.requireNonNull(denialCounts.get(denial.reason())).increment();
        if (denial.reason() == Denial.Reason.AUTH) {
            auditLog.logLogin(client, userName, false);
        } else {
            auditLog.logDenial(client, denial);
        }
        var clientInfo = describeClient.apply(client);
        long nowMs = clock.nowMs();
        synchronized (this) {
            var groupedEntry = entries.removeNewestMatch(entry ->
                    entry.isSameDenial(denial, context, userName) && nowMs - entry.updatedAtMs <= GROUPING_WINDOW_MS);
            entries.add(
                    groupedEntry == null
                            ? new Entry(
                                    nextEntryId++,
                                    1,
                                    denial.reason(),
                                    context,
                                    denial.deniedObject(),
                                    userName,
                                    nowMs,
                                    nowMs,
                                    clientInfo)
                            : new Entry(
                                    groupedEntry.id,
                                    groupedEntry.repeatCount + 1,
                                    groupedEntry.reason,
                                    context,
                                    groupedEntry.deniedObject,
                                    userName,
                                    groupedEntry.createdAtMs,
                                    nowMs,
                                    clientInfo),
                    entriesMax.getAsInt());
        }
    }

    /// The latest entries, at most `count`.
    synchronized List<Entry> latestEntries(int count) {
        return entries.latestEntries(count);
    }

    synchronized void clear() {
        entries.clear();
    }
}
