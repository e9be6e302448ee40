package io.redpoll.node.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.command.Caller;
import io.redpoll.node.command.DiscardingConnection;
import io.redpoll.node.command.Session;
import io.redpoll.proto.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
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
        var staying = session();
        var leaving = session();
        for (int round = 0; round < 300; round++) {
            var texts = new TreeSet<String>();
            var prefixes = Prefixes.NONE;
            for (int i = random.nextInt(40); i > 0; i--) {
                var text = text(random);
                boolean stays = random.nextBoolean();
                prefixes = prefixes.with(text.getBytes(StandardCharsets.US_ASCII), stays ? staying : leaving);
                if (stays) {
                    texts.add(text);
                }
            }
            prefixes = prefixes.without(leaving);
            var key = text(random);
            var found = new ArrayList<String>();
            int count = prefixes.forEachOf(
                    Slice.of(key), prefix -> found.add(new String(prefix.bytes(), StandardCharsets.US_ASCII)));
            assertEquals(texts.stream().filter(key::startsWith).toList(), found, "seed " + seed);
            assertEquals(found.size(), count);
        }
    }

    private static Session session() {
        return Session.within(Caller.CLIENT, DiscardingConnection.INSTANCE, new RespWriter(ByteBufAllocator.DEFAULT));
    }

    private static String text(SplittableRandom random) {
        var text = new StringBuilder();
        for (int i = random.nextInt(6); i > 0; i--) {
            text.append(random.nextBoolean() ? 'a' : 'b');
        }
        return text.toString();
    }
}
