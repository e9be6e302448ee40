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
    private static final long COUNTED_TOGETHER_MS = 60_000;

    private final IntSupplier lengthMax;
    private final Function<Session, String> describe;
    private final Clock clock;
    private final AuditLog audit;
    private final RecentEntries<Entry> entries =
            new RecentEntries<>(entry -> (long) entry.object.length() + entry.user.length() + entry.client.length());
    private final Map<Denial.Reason, LongAdder> counts = new EnumMap<>(Denial.Reason.class);
    private long nextId;

    /// One refusal, or several equal ones.
    ///
    /// @param client in the format of CLIENT LIST, at the last refusal
    record Entry(
            long id,
            long count,
            Denial.Reason reason,
            Authorization.Context context,
            String object,
            String user,
            long createdMs,
            long updatedMs,
            String client) {
        boolean isSame(Denial denial, Authorization.Context otherContext, String otherUser) {
            return reason == denial.reason()
                    && context == otherContext
                    && object.equals(denial.object())
                    && user.equals(otherUser);
        }
    }

    /// @param lengthMax `acllog-max-len`
    /// @param describe returns a client in the format of CLIENT LIST
    public AclLog(IntSupplier lengthMax, Function<Session, String> describe, Clock clock, AuditLog audit) {
        this.lengthMax = lengthMax;
        this.describe = describe;
        this.clock = clock;
        this.audit = audit;
        for (var reason : Denial.Reason.values()) {
            counts.put(reason, new LongAdder());
        }
    }

    /// How often something was refused for this reason since the start, or since [#resetCounts()].
    public long count(Denial.Reason reason) {
        return Objects.requireNonNull(counts.get(reason)).sum();
    }

    /// Resets the counters of refusals, for CONFIG RESETSTAT.
    public void resetCounts() {
        counts.values().forEach(LongAdder::reset);
    }

    /// Logs a successful login.
    void admitted(String user, Session client) {
        audit.login(client, user, true);
    }

    /// Logs a refusal.
    void denied(Denial denial, Authorization.Context context, String user, Session client) {
        Objects.requireNonNull(counts.get(denial.reason())).increment();
        if (denial.reason() == Denial.Reason.AUTH) {
            audit.login(client, user, false);
        } else {
            audit.refused(client, denial);
        }
        var description = describe.apply(client);
        long nowMs = clock.nowMs();
        synchronized (this) {
            var before = entries.removeNewestMatch(
                    entry -> entry.isSame(denial, context, user) && nowMs - entry.updatedMs <= COUNTED_TOGETHER_MS);
            entries.add(
                    before == null
                            ? new Entry(
                                    nextId++,
                                    1,
                                    denial.reason(),
                                    context,
                                    denial.object(),
                                    user,
                                    nowMs,
                                    nowMs,
                                    description)
                            : new Entry(
                                    before.id,
                                    before.count + 1,
                                    before.reason,
                                    context,
                                    before.object,
                                    user,
                                    before.createdMs,
                                    nowMs,
                                    description),
                    lengthMax.getAsInt());
        }
    }

    /// The latest entries, at most `count`.
    synchronized List<Entry> latest(int count) {
        return entries.latest(count);
    }

    synchronized void clear() {
        entries.clear();
    }
}
