package io.redpoll.node.store.listpack;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Seed;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ListpackSearchTest {
    private final long listpack = Slice.of(new byte[1 << 16]).address();

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void searchFindsTheSameEntriesAsALinearScan(int step) {
        var random = new SplittableRandom(Seed.get());
        var search = new ListpackSearch(step);
        Listpack.create(listpack);
        for (int i = 0; i < 20_000; i++) {
            var name = Slice.of((random.nextBoolean() ? "" : "0") + random.nextInt(300));
            long entry = Listpack.find(Listpack.first(listpack), name, step);
            boolean isOtherCommand = random.nextInt(100) == 0;
            if (!isOtherCommand) {
                assertEquals(entry, search.find(listpack, name), name::toString);
            }
            if (entry != 0) {
                Listpack.remove(listpack, entry, step);
            } else {
                for (int word = 0; word < step; word++) {
                    Listpack.insert(listpack, Listpack.entriesEndAddress(listpack), name);
                }
            }
            if (isOtherCommand) {
                search.reset();
            } else if (entry == 0) {
                search.onNameAdded(name);
            }
        }
    }
}
