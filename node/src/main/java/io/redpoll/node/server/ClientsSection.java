package io.redpoll.node.server;

import io.redpoll.node.changes.Watches;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import org.jspecify.annotations.Nullable;

/// INFO clients: the number of clients, and of those that are blocked.
public final class ClientsSection implements InfoSection {
    private final Sessions sessions;
    private final ServerLimits limits;
    private final @Nullable KeyWaits waits;
    private final @Nullable Watches watches;

    /// @param waits null in a process without data
    /// @param watches null in a process without data
    public ClientsSection(Sessions sessions, ServerLimits limits, @Nullable KeyWaits waits, @Nullable Watches watches) {
        this.sessions = sessions;
        this.limits = limits;
        this.waits = waits;
        this.watches = watches;
    }

    @Override
    public String title() {
        return "Clients";
    }

    @Override
    public void writeFields(InfoLines to) {
        long input = 0;
        long output = 0;
        for (var session : sessions.all()) {
            input = Math.max(input, session.connection().inputBytes());
            output = Math.max(output, session.connection().outputBytes());
        }
        long replicas = 0;
        long subscribers = 0;
        long watching = 0;
        for (var session : sessions.all()) {
            replicas += session.isReplica() ? 1 : 0;
            subscribers += session.subscriptions().isSubscriber() ? 1 : 0;
            var transaction = session.transaction();
            watching += transaction == null || transaction.watchedKeyCount() == 0 ? 0 : 1;
        }
        to.addField("connected_clients", sessions.count() - replicas)
                .addField("cluster_connections", 0)
                .addField("maxclients", limits.clientsMax())
                .addField("client_recent_max_input_buffer", input)
                .addField("client_recent_max_output_buffer", output)
                .addField(
                        "blocked_clients",
                        sessions.all().stream().filter(Session::isWaiting).count())
                .addField(
                        "tracking_clients",
                        sessions.all().stream()
                                .filter(session -> session.subscriptions().tracking() != null)
                                .count())
                .addField("pubsub_clients", subscribers)
                .addField("watching_clients", watching)
                .addField("clients_in_timeout_table", waits == null ? 0 : waits.waitCountWithTimeout())
                .addField("total_watched_keys", watches == null ? 0 : watches.watchedKeyCount())
                .addField("total_blocking_keys", waits == null ? 0 : waits.awaitedKeyCount())
                .addField("total_blocking_keys_on_nokey", waits == null ? 0 : waits.failOnDeletionKeyCount());
    }
}
