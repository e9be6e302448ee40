package io.redpoll.sentinel.resp;

import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// Warns once if anyone on the network can use a sentinel that has secrets. Its clients can read the group's state, and
/// can make it send a password to a server of their choice.
final class OpenAccessWarning implements StateListener {
    private final SentinelConfig config;
    private final BooleanSupplier allowsAnonymousRemoteClients;
    private final Events events;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /// @param allowsAnonymousRemoteClients whether clients on other machines are served without a password, if
    ///     they can connect
    OpenAccessWarning(SentinelConfig config, BooleanSupplier allowsAnonymousRemoteClients, Events events) {
        this.config = config;
        this.allowsAnonymousRemoteClients = allowsAnonymousRemoteClients;
        this.events = events;
    }

    /// Warns if the configuration or this state has secrets.
    void warnIfExposed(ControlState state) {
        boolean hasSecrets = config.newClusterSize() != null
                || config.masters().stream()
                        .anyMatch(master -> !master.settings().getAuthPass().isEmpty())
                || state.map().getShardsCount() > 0
                || state.snapshot().getSettingsList().stream()
                        .anyMatch(named -> !named.getCurrent().getAuthPass().isEmpty());
        if (hasSecrets
                && allowsAnonymousRemoteClients.getAsBoolean()
                && !listensOnlyLocally()
                && !hasWarned.getAndSet(true)) {
            events.logWarning(
                    "WARNING: this sentinel has no password, other machines can reach it, and it holds passwords of"
                            + " nodes or the map of a cluster. Anyone who connects can take control of the nodes. Set"
                            + " requirepass on all sentinels, or restrict bind");
        }
    }

    private boolean listensOnlyLocally() {
        return config.serverConfig().bindAddresses().stream()
                .allMatch(host -> host.matches("-?(127\\.[0-9.]+|::1|localhost)"));
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        warnIfExposed(after);
    }
}
