package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// PFSELFTEST: checks that registers store their values, that both encodings agree, and that the estimate is accurate.
/// Takes a few milliseconds.
final class HyperLogLogSelfTest {
    private static final int REGISTER_TEST_ROUNDS = 5;
    private static final int TEST_ELEMENT_COUNT = 100_000;

    /// The largest accepted error, in standard errors. It is exceeded by chance less than once in 10⁸ tests.
    private static final double STANDARD_ERRORS_MAX = 6;

    /// Not `hll-sparse-max-bytes`, because each element scans the sparse encoding.
    private static final int SPARSE_BYTES_MAX = 3_000;

    private final SplittableRandom random = new SplittableRandom();

    /// Runs the test; returns a description of the error, or null if it passed.
    @Nullable
    String findFailure() {
        try (var arena = Arena.ofConfined()) {
            var failure = checkRegisters(
                    arena.allocate(HyperLogLogSketch.DENSE_BYTES, 8).address());
            return failure == null ? checkEstimates(arena.allocate(8, 8).address()) : failure;
        }
    }

    private @Nullable String checkRegisters(long registersAddress) {
        var expected = new int[HyperLogLogSketch.REGISTER_COUNT];
        for (int round = 0; round < REGISTER_TEST_ROUNDS; round++) {
            for (int i = 0; i < expected.length; i++) {
                expected[i] = random.nextInt(64);
                HyperLogLogSketch.putDenseRegister(registersAddress, i, expected[i]);
            }
            for (int i = 0; i < expected.length; i++) {
                int actualValue = HyperLogLogSketch.denseRegister(registersAddress, i);
                if (actualValue != expected[i]) {
                    return "Register " + i + " should be " + expected[i] + " but is " + actualValue;
                }
            }
        }
        return null;
    }

    private @Nullable String checkEstimates(long elementAddress) {
        var denseSketch = new HyperLogLogSketch();
        denseSketch.createEmpty(SPARSE_BYTES_MAX);
        denseSketch.convertToDense();
        var sparseSketch = new HyperLogLogSketch();
        sparseSketch.createEmpty(SPARSE_BYTES_MAX);
        var element = new Slice();
        long salt = random.nextLong();
        int nextCheckAtCount = 1;
        for (int added = 1; added <= TEST_ELEMENT_COUNT; added++) {
            Memory.putLong(elementAddress, added ^ salt);
            denseSketch.add(element.point(elementAddress, 8));
            sparseSketch.add(element);
            if (added == nextCheckAtCount) {
                if (added < SPARSE_BYTES_MAX / 2 && HyperLogLogSketch.isDense(sparseSketch.address())) {
                    return "sparse encoding not used";
                }
                long estimate = estimateCardinality(denseSketch);
                if (estimate != estimateCardinality(sparseSketch)) {
                    return "dense/sparse disagree";
                }
                long error = Math.abs(estimate - added);
                double errorMax = added == 10
                        ? 1
                        : Math.ceil(STANDARD_ERRORS_MAX * 1.04 / Math.sqrt(HyperLogLogSketch.REGISTER_COUNT) * added);
                if (error > errorMax) {
                    return "Too big error. card:" + added + " abserr:" + error;
                }
                nextCheckAtCount *= 10;
            }
        }
        return null;
    }

    private static long estimateCardinality(HyperLogLogSketch sketch) {
        var histogram = new int[64];
        HyperLogLogSketch.fillHistogram(sketch.address(), sketch.length(), histogram);
        return Cardinality.estimate(histogram);
    }
}
