package io.redpoll.sentinel.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.redpoll.proto.rpc.NodeEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicationInfoTest {
    @Test
    void hashDependsOnlyOnReplicaAddresses() {
        int hash = new ReplicationInfo("slave0:ip=a,port=1,offset=5\r\n").replicaAddressesHash();

        assertEquals(hash, new ReplicationInfo("slave0:ip=a,port=1,offset=6\r\n").replicaAddressesHash());
        assertNotEquals(hash, new ReplicationInfo("slave0:ip=a,port=2,offset=5\r\n").replicaAddressesHash());
    }

    @Test
    void addressDoesNotSpanLines() {
        var info = new ReplicationInfo("slave0:ip=\r\nslave1:ip=::1,port=7\r\n");

        assertEquals(
                List.of("::1"), info.replicas().stream().map(NodeEntry::getHost).toList());
    }

    @Test
    void replicaNamesItsMaster() {
        var master = new ReplicationInfo("role:slave\r\nmaster_host:a\r\nmaster_port:7\r\n")
                .master()
                .orElseThrow();

        assertEquals("a:7", master.getHost() + ":" + master.getPort());
    }
}
