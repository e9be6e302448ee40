package io.redpoll.cli.importing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.cli.FakeNode;
import io.redpoll.cli.connection.Credentials;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SourcesTest {
    /// Both masters have some of the keys of such a slot.
    @ParameterizedTest
    @ValueSource(strings = {"redis_mode", "server_mode"})
    void aSlotThatMovesKeyByKeyBelongsToBothMasters(String modeField) throws IOException {
        try (var source = new FakeNode('a');
                var target = new FakeNode('b')) {
            source.info = modeField + ":cluster\n";
            source.slots = List.of(route(0, 8191, source), route(8192, 16_383, target));
            source.nodesReply = source.id() + " :0@0 myself,master - 0 0 1 connected 0-8191 [7->-" + target.id() + "]";
            target.nodesReply =
                    target.id() + " :0@0 myself,master - 0 0 1 connected 8192-16383 [7-<-" + source.id() + "]";
            var masters = Sources.discover(
                            new SourceAddress(source.address(), null, null, false, ""), new Credentials())
                    .slotsByMaster();
            assertEquals(
                    8192, Objects.requireNonNull(masters.get(source.address())).cardinality());
            assertEquals(
                    7, Objects.requireNonNull(masters.get(target.address())).nextSetBit(0));
            assertEquals(
                    8193, Objects.requireNonNull(masters.get(target.address())).cardinality());
        }
    }

    private static List<?> route(long first, long last, FakeNode master) {
        return List.of(first, last, List.of("127.0.0.1", master.address().port()));
    }
}
