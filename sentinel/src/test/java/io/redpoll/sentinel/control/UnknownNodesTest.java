package io.redpoll.sentinel.control;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.redpoll.proto.rpc.NodeEntry;
import org.junit.jupiter.api.Test;

class UnknownNodesTest {
    @Test
    void nodeWithManyUnknownFieldsIsNotKept() {
        var node = NodeEntry.newBuilder().setHost("h".repeat(255)).setHostname("h".repeat(255));
        assertTrue(UnknownNodes.isWithinSizeLimit(node.build()));
        var fields = UnknownFieldSet.newBuilder();
        for (int number = 100; number < 500; number++) {
            fields.mergeVarintField(number, 1);
        }
        assertFalse(UnknownNodes.isWithinSizeLimit(
                node.setUnknownFields(fields.build()).build()));
    }
}
