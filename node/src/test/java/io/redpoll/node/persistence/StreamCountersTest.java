package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.dispatch.ModelNode;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Closing a [ModelNode] checks that its streams can be loaded from commands and from RDB.
class StreamCountersTest {
    /// One chunk with the entry 1-1, which has the field 1 and the value 1.
    private static final String ONE_ENTRY = "01 10 0000000000000001 0000000000000001"
            + " 1b 1b000000 0a00 0101 0001 0101 0101 0001 0201 0001 0001 0101 0401 ff 01";

    @Test
    void deliveryCountDoesNotOverflow() {
        try (var node = new ModelNode()) {
            node.ask("XADD", "s", "1-1", "f", "v");
            node.ask("XGROUP", "CREATE", "s", "g", "0");
            node.ask("XCLAIM", "s", "g", "c", 0, "1-1", "RETRYCOUNT", Long.MAX_VALUE, "FORCE");
            node.ask("XCLAIM", "s", "g", "c", 0, "1-1");
            node.ask("XAUTOCLAIM", "s", "g", "c", 0, "0");
            node.ask("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", "0");
        }
    }

    @Test
    void activeTimeOfEachConsumerIsKept() {
        try (var node = new ModelNode()) {
            node.ask("XADD", "s", "1-1", "f", "v");
            for (var group : List.of("g", "h", "i")) {
                node.ask("XGROUP", "CREATE", "s", group, "0");
            }
            node.ask("XGROUP", "CREATECONSUMER", "s", "g", "never-active");
            node.ask("XREADGROUP", "GROUP", "g", "reads-again", "STREAMS", "s", ">");
            node.nowMs += 1000;
            node.ask("XREADGROUP", "GROUP", "g", "reads-again", "STREAMS", "s", "0");
            node.ask("XREADGROUP", "GROUP", "i", "polls", "STREAMS", "s", ">");
            node.nowMs += 1000;
            node.ask("XREADGROUP", "GROUP", "i", "polls", "STREAMS", "s", ">");
            node.ask("XCLAIM", "s", "i", "claims", 0, "1-1", "IDLE", 500);
            node.nowMs += 1000;
            node.expect("+OK", "RESTORE", "restored", 0, node.dump("s"));

            assertEquals(node.ask("XINFO", "STREAM", "s", "FULL"), node.ask("XINFO", "STREAM", "restored", "FULL"));
        }
    }

    @Test
    void restoredMetadataIsValidForCommands() {
        try (var node = new ModelNode()) {
            // The last, the first and the deleted id, the entries added, and the groups.
            node.expect("+OK", "RESTORE", "deleted", 0, payload("13", "0101 0101 0202 01 00"));
            node.expect("+OK", "RESTORE", "few", 0, payload("13", "0101 0101 0000 00 00"));
            node.expect("+OK", "RESTORE", "negative", 0, payload("13", "0101 0101 0000 81ffffffffffffffff 00"));
        }
    }

    @Test
    void negativeDeliveryTimeBecomesZero() {
        try (var node = new ModelNode()) {
            node.expect("+OK", "RESTORE", "negative", 0, withPendingEntry("fbffffffffffffff"));
            node.expect("+OK", "RESTORE", "zero", 0, withPendingEntry("0000000000000000"));

            assertEquals(node.ask("XINFO", "STREAM", "zero", "FULL"), node.ask("XINFO", "STREAM", "negative", "FULL"));
        }
    }

    /// The group `g` has delivered the entry to the consumer `c`.
    private static byte[] withPendingEntry(String deliveredMs) {
        var id = "0000000000000001 0000000000000001";
        var group = "0167 0101 01" + "01" + id + deliveredMs + "01";
        var consumer = "0163 0100000000000000" + "01" + id;
        return payload("13", "0101 0101 0000 01" + "01" + group + "01" + consumer);
    }

    private static byte[] payload(String type, String metadata) {
        return HexFormat.of().parseHex((type + ONE_ENTRY + metadata + "0a00 0000000000000000").replace(" ", ""));
    }
}
