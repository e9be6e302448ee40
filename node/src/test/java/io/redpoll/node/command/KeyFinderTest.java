package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyFinderTest {
    /// A script can pass more arguments than a client. A key that is not found is neither locked nor checked.
    @Test
    void keysAreFoundForAnyNumkeysValue() {
        var number = Slice.of("1100000");
        var call = new Arguments() {
            @Override
            public int count() {
                return 1_100_002;
            }

            @Override
            public Slice at(int index) {
                return number;
            }
        };
        var positions = new KeyPositions();

        new KeyFinder(List.of(new KeySpec.Counted(1)), List.of(KeyAccess.READS)).find(call, positions);

        assertEquals(1_100_000, positions.count());
    }
}
