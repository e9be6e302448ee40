package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class RateTest {
    private static final long SAMPLE_NS = 100_000_000;

    private final Rate rate = new Rate();
    private long nowNs = 5_000_000_000L;

    private void sample(long count) {
        nowNs += SAMPLE_NS;
        rate.addSample(nowNs, count);
    }

    @Test
    void oneSampleGivesNoRate() {
        sample(1_000_000);
        assertEquals(0, rate.ratePerSecond());
    }

    @Test
    void rateIsTheDifferenceOfTwoSamples() {
        sample(1_000);
        sample(1_050);
        assertEquals(500, rate.ratePerSecond());
    }

    @Test
    void oldSamplesDoNotCount() {
        sample(0);
        sample(1_000_000);
        for (int i = 0; i < 16; i++) {
            sample(1_000_000);
        }
        assertEquals(0, rate.ratePerSecond());
    }

    @Test
    void samplesOfAnIdlePeriodExpireEarly() {
        sample(0);
        sample(1_000);
        nowNs += 10 * SAMPLE_NS;
        sample(1_000);
        nowNs += 10 * SAMPLE_NS;
        sample(1_000);
        assertEquals(0, rate.ratePerSecond());
    }

    @Test
    void counterResetGivesNoNegativeRate() {
        sample(1_000);
        sample(0);
        assertEquals(0, rate.ratePerSecond());
    }
}
