package io.redpoll.node.store.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.memory.Slab;
import io.redpoll.testing.Seed;
import java.util.ArrayList;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressListTest {
    private static final int COUNT_MAX = 6000;

    /// Fills the list and empties it, with changes between these percentages of its length.
    @ParameterizedTest
    @CsvSource({"0, 0", "100, 100", "0, 100", "50, 50"})
    void listBehavesLikeAJavaListAndLeaksNothing(int fromPercent, int toPercent) {
        var random = new SplittableRandom(Seed.get());
        var slab = new Slab(1L << 33);
        var cache = slab.openThreadCache();
        var model = new ArrayList<Long>();
        long list = 0;
        for (boolean grows : new boolean[] {true, false}) {
            while (model.size() != (grows ? COUNT_MAX : 0)) {
                boolean inserts = model.isEmpty() || (random.nextInt(4) > 0) == grows;
                int last = model.size() - (inserts ? 0 : 1);
                int index = random.nextInt(last * fromPercent / 100, last * toPercent / 100 + 1);
                if (inserts) {
                    model.add(index, random.nextLong());
                    list = AddressList.insert(cache, list, index, model.get(index));
                } else {
                    assertEquals(model.remove(index), AddressList.at(list, index));
                    list = AddressList.remove(cache, list, index);
                }
            }
            long result = list;
            assertEquals(
                    model,
                    IntStream.range(0, AddressList.count(list))
                            .mapToObj(i -> AddressList.at(result, i))
                            .toList());
            assertEquals(slab.exactUsedBytes(), AddressList.bytes(list));
        }
    }
}
