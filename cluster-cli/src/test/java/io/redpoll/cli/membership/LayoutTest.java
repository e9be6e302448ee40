package io.redpoll.cli.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LayoutTest {
    @Test
    void threeMastersGetTheSlotsThatRedisCliGivesThem() {
        assertEquals("0-5460 5461-10922 10923-16383", SlotRanges.format(SlotRanges.splitEvenly(3)));
    }

    @Test
    void slotsAreSplitWithoutAGapForAnyNumberOfMasters() {
        for (int masters : IntStream.rangeClosed(1, 1000).toArray()) {
            var ranges = SlotRanges.splitEvenly(masters);
            assertEquals(masters, ranges.size());
            assertEquals(16384, SlotRanges.countSlots(ranges));
            assertEquals(
                    16384,
                    ranges.stream()
                            .mapToInt(range -> range.getLast() - range.getFirst() + 1)
                            .sum());
        }
    }

    @Test
    void firstNodesBecomeMastersOnASingleHost() {
        var layout = Layout.of(nodes("h:1", "h:2", "h:3", "h:4", "h:5", "h:6"), 1);
        assertEquals("h:1<h:4 h:2<h:5 h:3<h:6", text(layout));
        assertEquals(3, layout.countReplicasSharingHosts());
    }

    @Test
    void leftoverNodeBecomesAnExtraReplica() {
        assertEquals(
                "h:1<h:4,h:7 h:2<h:5 h:3<h:6",
                text(Layout.of(nodes("h:1", "h:2", "h:3", "h:4", "h:5", "h:6", "h:7"), 1)));
    }

    @Test
    void mastersAndTheirReplicasAreSpreadOverHosts() {
        var layout = Layout.of(nodes("a:1", "a:2", "b:1", "b:2", "c:1", "c:2"), 1);
        assertEquals(
                3,
                layout.shards().stream()
                        .map(part -> part.master().host())
                        .distinct()
                        .count());
        assertEquals(0, layout.countReplicasSharingHosts());
    }

    @Test
    void replicasAreSwappedIfTheLastShardWouldBeOnOneHost() {
        var layout = Layout.of(nodes("a:1", "b:1", "c:1", "b:2", "a:2", "c:2"), 1);
        assertEquals(0, layout.countReplicasSharingHosts());
    }

    @Test
    void twoReplicasOfAShardAreOnTwoHosts() {
        var layout = Layout.of(nodes("a:1", "a:2", "a:3", "b:1", "b:2", "b:3", "c:1", "c:2", "c:3"), 2);
        assertEquals(0, layout.countReplicasSharingHosts());
    }

    @Test
    void tooFewNodesAreRefused() {
        assertThrows(OperatorException.class, () -> Layout.of(nodes("a:1", "a:2"), 2));
    }

    private static List<HostAndPort> nodes(String... addresses) {
        return Arrays.stream(addresses).map(AddressParser::parse).toList();
    }

    private static String text(Layout layout) {
        return String.join(
                " ",
                layout.shards().stream()
                        .map(part -> part.master().displayText() + "<"
                                + String.join(
                                        ",",
                                        part.replicas().stream()
                                                .map(HostAndPort::displayText)
                                                .toList()))
                        .toList());
    }
}
