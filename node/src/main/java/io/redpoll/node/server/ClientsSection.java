package io.redpoll.node.server;

import io.redpoll.node.changes.Watches;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// INFO clients: the number of clients, and of those that are blocked.
public final class ClientsSection implements InfoSection {
    /// A client is active if it has sent something within this time.
    private static final long ACTIVE_NS = TimeUnit.MILLISECONDS.toNanos(512);

    private final Sessions sessions;
    private final ServerLimits limits;
    private final @Nullable KeyWaits blockedClients;
    private final @Nullable Watches watches;
    private final @Nullable Pauses pauses;

    /// @param blockedClients null in a process without data
    /// @param watches null in a process without data
    /// @param pauses null in a process without data
    public ClientsSection(
            Sessions sessions,
            ServerLimits limits,
            @Nullable KeyWaits blockedClients,
            @Nullable Watches watches,
            @Nullable Pauses pauses) {
        this.pauses = pauses;
        this.sessions = sessions;
        this.limits = limits;
        this.blockedClients = blockedClients;
        this.watches = watches;
    }

    @Override
    public String title() {
        return "Clients";
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        long largestInputBytes = 0;
        long largestOutputBytes = 0;
        for (var session : sessions.all()) {
            largestInputBytes = Math.max(largestInputBytes, session.connection().inputBytes());
            largestOutputBytes =
                    Math.max(largestOutputBytes, session.connection().outputBytes());
        }
        long replicaCount = 0;
        long subscriberCount = 0;
        long active = 0;
        long nowNs = System.nanoTime();
        long watchingClientCount = 0;
        for (var session : sessions.all()) {
            active += nowNs - session.info().lastActiveNs() < ACTIVE_NS ? 1 : 0;
            replicaCount += session.isReplica() ? 1 : 0;
            subscriberCount += session.subscriptions().isSubscriber() ? 1 : 0;
            var transaction = session.transaction();
            watchingClientCount += transaction == null || transaction.watchedKeyCount() == 0 ? 0 : 1;
        }
        infoLines
                .addField("connected_clients", sessions.count() - replicaCount)
                .addField("cluster_connections", 0)
                .addField("maxclients", limits.clientsMax())
                .addField("client_recent_max_input_buffer", largestInputBytes)
                .addField("client_recent_max_output_buffer", largestOutputBytes)
                .addField(
                        "blocked_clients",
                        sessions.all().stream().filter(Session::isWaiting).count())
                .addField(
                        "tracking_clients",
                        sessions.all().stream()
                                .filter(session -> session.subscriptions().tracking() != null)
                                .count())
                .addField("pubsub_clients", subscriberCount)
                .addField("watching_clients", watchingClientCount)
                .addField(
                        "clients_in_timeout_table", blockedClients == null ? 0 : blockedClients.waitCountWithTimeout())
                .addField("active_clients", active)
                .addField("total_watched_keys", watches == null ? 0 : watches.watchedKeyCount())
                .addField("total_blocking_keys", blockedClients == null ? 0 : blockedClients.awaitedKeyCount())
                .addField(
                        "total_blocking_keys_on_nokey",
                        blockedClients == null ? 0 : blockedClients.failOnDeletionKeyCount());
        if (pauses != null) {
            pauses.writeInfo(infoLines, nowNs);
        }
    }
}
