package io.redpoll.node.server;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.store.Keyspace;

/// INFO keyspace: how many keys each database has.
public final class KeyspaceSection implements InfoSection {
    private final Keyspace keyspace;

    public KeyspaceSection(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public String title() {
        return "Keyspace";
    }

    @Override
    public void writeFields(InfoLines to) {
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            long keys = keyspace.keyCount(db);
            if (keys > 0) {
                long hashesWithFieldExpiry = keyspace.hashesWithExpiringFields(db);
                // Old monitoring tools do not understand the last field, which Redis has since 7.4.
                to.addField(
                        "db" + db,
                        "keys=" + keys + ",expires=" + keyspace.volatileKeyCount(db) + ",avg_ttl=0"
                                + (hashesWithFieldExpiry > 0 ? ",subexpiry=" + hashesWithFieldExpiry : ""));
            }
        }
    }
}
