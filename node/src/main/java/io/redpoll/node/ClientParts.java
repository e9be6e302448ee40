package io.redpoll.node;

import io.redpoll.node.config.Config;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.server.ConfiguredLimits;
import io.redpoll.node.server.UserAccounts;
import io.redpoll.node.session.Sessions;
import java.io.IOException;

/// The parts that keep track of clients: their users, limits, sessions and subscriptions.
final class ClientParts {
    final UserAccounts accounts;
    final ConfiguredLimits limits;
    final Sessions sessions;
    final Channels channels;

    /// @throws IOException if the audit log cannot be opened
    ClientParts(Config config, StorageParts storage, Clock clock) throws IOException {
        accounts = new UserAccounts(config, storage.dataDirectory, clock);
        limits = new ConfiguredLimits(config, storage.keyspaceConfig, accounts.users());
        sessions = new Sessions(limits);
        channels = new Channels(limits::subscriberOutputBytesMax);
    }
}
