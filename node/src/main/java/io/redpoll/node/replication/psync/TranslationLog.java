package io.redpoll.node.replication.psync;

import java.util.HashSet;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Warns of writes that an older replica cannot get completely: once for each kind, and again after a replica has
/// connected. Not thread-safe.
final class TranslationLog {
    private static final Logger LOG = Logger.getLogger(TranslationLog.class.getName());

    private final Set<String> loggedWrites = new HashSet<>();

    void reset() {
        loggedWrites.clear();
    }

    void warnOfFieldExpiry() {
        warn("the expiry times of hash fields", "gets HDEL when a field expires, but keeps it forever if promoted");
    }

    /// @param consequence what such a replica does, as the end of a sentence
    void warn(String write, String consequence) {
        if (loggedWrites.add(write)) {
            LOG.log(
                    Level.WARNING,
                    "A Redis or Valkey replica may not support {0}. If so, it {1}. See docs/replication.md",
                    new Object[] {write, consequence});
        }
    }
}
