package io.redpoll.node.server;

import io.redpoll.node.config.OutputLimits;
import io.redpoll.node.session.ClientBudget;
import io.redpoll.node.session.User;
import org.jspecify.annotations.Nullable;

/// The limits for connections; read at each use, so that CONFIG SET takes effect.
public interface ServerLimits extends ClientBudget.Limits {
    /// Redis's defaults.
    ServerLimits DEFAULT = new ServerLimits() {
        @Override
        public int clientsMax() {
            return 10_000;
        }

        @Override
        public long idleTimeoutSeconds() {
            return 0;
        }

        @Override
        public long argumentBytesMax() {
            return 512L << 20;
        }

        @Override
        public long queryBufferBytesMax() {
            return 1L << 30;
        }

        @Override
        public User defaultUser() {
            return User.UNRESTRICTED;
        }
    };

    /// `maxclients`.
    int clientsMax();

    /// `tcp-keepalive`: seconds without data before probes are sent; 0 for none.
    default int keepaliveSeconds() {
        return 300;
    }

    /// `busy-poll-microseconds`: how long an event loop polls for requests before it sleeps; 0 for not at all.
    default int busyPollUs() {
        return 0;
    }

    /// `client-output-buffer-limit`: how much unread output a client may have.
    default OutputLimits.Limit outputLimit(boolean isSubscriber) {
        return isSubscriber ? OutputLimits.DEFAULT.subscriberLimit() : OutputLimits.DEFAULT.normalClientLimit();
    }

    /// `timeout`: seconds after which an idle client is disconnected; 0 means never.
    long idleTimeoutSeconds();

    /// `proto-max-bulk-len`.
    long argumentBytesMax();

    /// `client-query-buffer-limit`: bytes that were received but not processed yet.
    long queryBufferBytesMax();

    /// Whether only clients on this machine are served: `protected-mode`, if nothing else protects the data.
    default boolean acceptsOnlyLoopback() {
        return false;
    }

    /// The user of a new connection before it logs in.
    User defaultUser();

    /// The user that a trusted certificate names; null if there is none, or if it is disabled.
    default @Nullable User findCertificateUser(String userName) {
        return null;
    }
}
