package io.redpoll.node.server;

import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.store.Keyspace;

/// INFO keyspace: how many keys each database has.
public final class KeyspaceSection implements InfoSection {
    private final Keyspace keyspace;
    private final Dialect dialect;

    public KeyspaceSection(Keyspace keyspace, Dialect dialect) {
        this.dialect = dialect;
        this.keyspace = keyspace;
    }

    @Override
    public String title() {
        return "Keyspace";
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            long keyCount = keyspace.keyCount(db);
            if (keyCount > 0) {
                infoLines.addField(
                        "db" + db,
                        "keys=" + keyCount + ",expires=" + keyspace.volatileKeyCount(db) + ",avg_ttl=0"
                                + formatFieldExpiry(keyspace.hashesWithExpiringFields(db)));
            }
        }
    }

    private String formatFieldExpiry(long hashes) {
        if (dialect.has(Behavior.INFO_COUNTS_KEYS_WITH_VOLATILE_ITEMS)) {
            return ",keys_with_volatile_items=" + hashes;
        }
        // Old monitoring tools do not understand this field, which Redis has since 7.4.
        return hashes > 0 || dialect.has(Behavior.INFO_ALWAYS_HAS_SUBEXPIRY) ? ",subexpiry=" + hashes : "";
    }
}
