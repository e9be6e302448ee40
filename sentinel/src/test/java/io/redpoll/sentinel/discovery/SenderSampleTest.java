package io.redpoll.sentinel.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.raft.Peer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SenderSampleTest {
    @Test
    void laterAndMoreFrequentSendersDoNotCrowdOutARealOne() {
        var sample = new SenderSample(new SplittableRandom(1));
        var real = new Peer("real", new HostAndPort("real", 1));
        int takenCount = 0;
        for (int round = 0; round < 100; round++) {
            sample.add(real);
            for (int i = 0; i < 1_000; i++) {
                sample.add(new Peer("forged", new HostAndPort("forged", i % (2 * SenderSample.SENDERS_MAX))));
            }
            var taken = sample.drain();
            assertEquals(SenderSample.SENDERS_MAX, taken.size());
            takenCount += taken.contains(real) ? 1 : 0;
        }
        assertTrue(takenCount > 30, "about every second sample has it, but only " + takenCount + " of 100");
    }
}
