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
    public void write(InfoLines to) {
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
        to.line("connected_clients", sessions.count() - replicas)
                .line("cluster_connections", 0)
                .line("maxclients", limits.clientsMax())
                .line("client_recent_max_input_buffer", input)
                .line("client_recent_max_output_buffer", output)
                .line(
                        "blocked_clients",
                        sessions.all().stream().filter(Session::isWaiting).count())
                .line(
                        "tracking_clients",
                        sessions.all().stream()
                                .filter(session -> session.subscriptions().tracking() != null)
                                .count())
                .line("pubsub_clients", subscribers)
                .line("watching_clients", watching)
                .line("clients_in_timeout_table", waits == null ? 0 : waits.waitCountWithTimeout())
                .line("total_watched_keys", watches == null ? 0 : watches.watchedKeyCount())
                .line("total_blocking_keys", waits == null ? 0 : waits.keyCount())
                .line("total_blocking_keys_on_nokey", waits == null ? 0 : waits.keysFailingWaitersOnDeletion());
    }
}
