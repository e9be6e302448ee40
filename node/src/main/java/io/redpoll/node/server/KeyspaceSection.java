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
    public void writeFields(InfoLines infoLines) {
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            long keyCount = keyspace.keyCount(db);
            if (keyCount > 0) {
                long hashesWithFieldExpiry = keyspace.hashesWithExpiringFields(db);
                // Old monitoring tools do not understand the last field, which Redis has since 7.4.
                infoLines.addField(
                        "db" + db,
                        "keys=" + keyCount + ",expires=" + keyspace.volatileKeyCount(db) + ",avg_ttl=0"
                                + (hashesWithFieldExpiry > 0 ? ",subexpiry=" + hashesWithFieldExpiry : ""));
            }
        }
    }
}
