package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// PFSELFTEST: checks that registers store their values, that both encodings agree, and that the estimate is accurate.
/// Takes a few milliseconds.
final class HyperLogLogSelfTest {
    private static final int ROUNDS = 5;
    private static final int ELEMENTS = 100_000;

    /// The largest accepted error, in standard errors. It is exceeded by chance less than once in 10⁸ tests.
    private static final double STANDARD_ERRORS_MAX = 6;

    /// Not `hll-sparse-max-bytes`, because each element scans the sparse encoding.
    private static final int SPARSE_BYTES_MAX = 3_000;

    private final SplittableRandom random = new SplittableRandom();

    /// Runs the test; returns a description of the error, or null if it passed.
    @Nullable
    String run() {
        try (var arena = Arena.ofConfined()) {
            var wrong = checkRegisters(
                    arena.allocate(HyperLogLogSketch.DENSE_BYTES, 8).address());
            return wrong == null ? checkEstimates(arena.allocate(8, 8).address()) : wrong;
        }
    }

    private @Nullable String checkRegisters(long address) {
        var expected = new int[HyperLogLogSketch.REGISTER_COUNT];
        for (int round = 0; round < ROUNDS; round++) {
            for (int i = 0; i < expected.length; i++) {
                expected[i] = random.nextInt(64);
                HyperLogLogSketch.putDenseRegister(address, i, expected[i]);
            }
            for (int i = 0; i < expected.length; i++) {
                int found = HyperLogLogSketch.denseRegister(address, i);
                if (found != expected[i]) {
                    return "Register " + i + " should be " + expected[i] + " but is " + found;
                }
            }
        }
        return null;
    }

    private @Nullable String checkEstimates(long elementAddress) {
        var dense = new HyperLogLogSketch();
        dense.createEmpty(SPARSE_BYTES_MAX);
        dense.convertToDense();
        var sparse = new HyperLogLogSketch();
        sparse.createEmpty(SPARSE_BYTES_MAX);
        var element = new Slice();
        long salt = random.nextLong();
        int next = 1;
        for (int added = 1; added <= ELEMENTS; added++) {
            Memory.putLong(elementAddress, added ^ salt);
            dense.add(element.point(elementAddress, 8));
            sparse.add(element);
            if (added == next) {
                if (added < SPARSE_BYTES_MAX / 2 && HyperLogLogSketch.isDense(sparse.address())) {
                    return "sparse encoding not used";
                }
                long estimate = estimateCardinality(dense);
                if (estimate != estimateCardinality(sparse)) {
                    return "dense/sparse disagree";
                }
                long error = Math.abs(estimate - added);
                double bound = added == 10
                        ? 1
                        : Math.ceil(STANDARD_ERRORS_MAX * 1.04 / Math.sqrt(HyperLogLogSketch.REGISTER_COUNT) * added);
                if (error > bound) {
                    return "Too big error. card:" + added + " abserr:" + error;
                }
                next *= 10;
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
