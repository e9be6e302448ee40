package io.redpoll.node.conversion;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The addresses in `nodes.conf`, as the versions of Redis and Valkey write them.
class NodeAddressTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.0.0.1:6379@16379                            | false | 10.0.0.1 | ''   | 6379 | 0    | 6379
            10.0.0.1:6380@16380                            | true  | 10.0.0.1 | ''   | 6380 | 6380 | 6380
            fd00::1:6379@16379,db-1                        | false | fd00::1  | db-1 | 6379 | 0    | 6379
            10.0.0.1:6379@16379,,tls-port=6380,nodename=a  | false | 10.0.0.1 | ''   | 6379 | 6380 | 6379
            10.0.0.1:6380@16380,db-1,tcp-port=6379         | true  | 10.0.0.1 | db-1 | 6379 | 6380 | 6380
            """)
    void fieldGivesTheHostsAndPorts(
            String field, boolean usesTls, String host, String hostname, int port, int tlsPort, int peerPort) {
        var node = NodeAddress.parse(field).toEntry("id", usesTls);
        assertEquals(
                List.of(host, hostname, port, tlsPort, peerPort),
                List.of(node.getHost(), node.getHostname(), node.getPort(), node.getTlsPort(), node.getPeerPort()));
    }

    @Test
    void fieldMayLackTheAddress() {
        assertFalse(NodeAddress.parse(":0@0").isKnown());
        assertFalse(NodeAddress.parse(":6379@16379,,tls-port=0").isKnown());
    }
}
