package io.redpoll.node.store;

/// Estimates how many different elements a HyperLogLog has seen, from its registers.
///
/// By Otmar Ertl's improved estimator ("New cardinality estimation algorithms for HyperLogLog sketches", 2017,
/// arXiv:1702.01284, algorithm 6), as Redis does: it needs no tables to correct a bias, and no different method for
/// small numbers.
final class Cardinality {
    /// 1 / (2 ln 2)
    private static final double ALPHA = 0.7213475204444817;

    /// The number of hash bits in which runs of zeros are counted. The largest value of a register is one more.
    private static final int ZERO_RUN_BITS_MAX = 50;

    private Cardinality() {}

    /// @param histogram the number of registers that have each value (run length), starting with 0
    static long estimate(int[] histogram) {
        double registers = HyperLogLogSketch.REGISTER_COUNT;
        double z = registers * tau((registers - histogram[ZERO_RUN_BITS_MAX + 1]) / registers);
        for (int run = ZERO_RUN_BITS_MAX; run >= 1; run--) {
            z = (z + histogram[run]) * 0.5;
        }
        z += registers * sigma(histogram[0] / registers);
        return Math.round(ALPHA * registers * registers / z);
    }

    private static double sigma(double x) {
        if (x == 1) {
            return Double.POSITIVE_INFINITY;
        }
        double power = x;
        double factor = 1;
        double sum = x;
        double before;
        do {
            power *= power;
            before = sum;
            sum += power * factor;
            factor += factor;
        } while (before != sum);
        return sum;
    }

    private static double tau(double x) {
        if (x == 0 || x == 1) {
            return 0;
        }
        double root = x;
        double factor = 1;
        double sum = 1 - x;
        double before;
        do {
            root = Math.sqrt(root);
            before = sum;
            factor *= 0.5;
            sum -= (1 - root) * (1 - root) * factor;
        } while (before != sum);
        return sum / 3;
    }
}
