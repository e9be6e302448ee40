package io.redpoll.node.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.bytes.Slice;
import io.redpoll.testing.Seed;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PrefixesTest {
    @Test
    void allPrefixesOfAKeyAreFound() {
        long seed = Seed.get();
        var random = new SplittableRandom(seed);
        for (int round = 0; round < 300; round++) {
            var texts = new TreeSet<String>();
            for (int i = random.nextInt(20); i > 0; i--) {
                texts.add(text(random));
            }
            var prefixes = new Prefixes(texts.stream()
                    .map(text -> new Prefix(text.getBytes(StandardCharsets.US_ASCII)))
                    .toList());
            var key = text(random);
            var found = new ArrayList<String>();
            int count = prefixes.forEachOf(
                    Slice.of(key), prefix -> found.add(new String(prefix.bytes(), StandardCharsets.US_ASCII)));
            assertEquals(texts.stream().filter(key::startsWith).toList(), found, "seed " + seed);
            assertEquals(found.size(), count);
        }
    }

    private static String text(SplittableRandom random) {
        var text = new StringBuilder();
        for (int i = random.nextInt(6); i > 0; i--) {
            text.append(random.nextBoolean() ? 'a' : 'b');
        }
        return text.toString();
    }
}
