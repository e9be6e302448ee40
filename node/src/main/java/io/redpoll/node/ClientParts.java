package io.redpoll.node;

import io.redpoll.node.config.Config;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.server.ConfiguredLimits;
import io.redpoll.node.server.UserAccounts;
import io.redpoll.node.session.Sessions;
import java.io.IOException;

/// The parts that keep track of clients: their users, limits, sessions and subscriptions.
final class ClientParts {
    final UserAccounts userAccounts;
    final ConfiguredLimits clientLimits;
    final Sessions sessions;
    final Channels pubSubChannels;

    /// @throws IOException if the audit log cannot be opened
    ClientParts(Config config, StorageParts storageParts, Clock clock) throws IOException {
        userAccounts = new UserAccounts(config, ServerConfig.dialect(config), storageParts.dataDirectory, clock);
        clientLimits = new ConfiguredLimits(config, storageParts.keyspaceConfig, userAccounts.users());
        sessions = new Sessions(clientLimits);
        pubSubChannels = new Channels(clientLimits::subscriberOutputBytesMax);
    }
}
