package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class KeysInSlotTest {
    @Test
    void getkeysinslotWorksInTransactionsAndScripts() throws IOException {
        var cluster = new TwoMasterCluster();
        try {
            var client = cluster.atSource;
            client.ask("MULTI");
            client.ask("SET b 1");
            client.ask("CLUSTER GETKEYSINSLOT 3300 10");
            client.ask("CLUSTER GETKEYSINSLOT 3301 10");
            assertEquals("[+OK, [$b], []]", client.ask("EXEC"));
            assertEquals("[$b]", client.ask("EVAL \"return redis.call('cluster', 'getkeysinslot', 3300, 10)\" 0"));
            assertEquals("[$b]", client.ask("CLUSTER GETKEYSINSLOT 3300 10"));
        } finally {
            cluster.close();
        }
    }
}
