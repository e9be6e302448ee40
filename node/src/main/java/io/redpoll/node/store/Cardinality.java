package io.redpoll.node.store;

/// Estimates how many different elements a HyperLogLog has seen, from its registers.
///
/// By Otmar Ertl's improved estimator ("New cardinality estimation algorithms for HyperLogLog sketches", 2017,
/// arXiv:1702.01284, algorithm 6), as Redis does: it needs no tables to correct a bias, and no different method for
/// small numbers.
final class Cardinality {
    /// 1 / (2 ln 2)
    private static final double BIAS_CORRECTION_ALPHA = 0.7213475204444817;

    /// The number of hash bits in which runs of zeros are counted. The largest value of a register is one more.
    private static final int ZERO_RUN_BITS_MAX = 50;

    private Cardinality() {}

    /// @param registerHistogram the number of registers that have each value (run length), starting with 0
    static long estimate(int[] registerHistogram) {
        double registerCount = HyperLogLogSketch.REGISTER_COUNT;
        double denominator =
                registerCount * tau((registerCount - registerHistogram[ZERO_RUN_BITS_MAX + 1]) / registerCount);
        for (int run = ZERO_RUN_BITS_MAX; run >= 1; run--) {
            denominator = (denominator + registerHistogram[run]) * 0.5;
        }
        denominator += registerCount * sigma(registerHistogram[0] / registerCount);
        return Math.round(BIAS_CORRECTION_ALPHA * registerCount * registerCount / denominator);
    }

    private static double sigma(double x) {
        if (x == 1) {
            return Double.POSITIVE_INFINITY;
        }
        double power = x;
        double factor = 1;
        double sum = x;
        double previousSum;
        do {
            power *= power;
            previousSum = sum;
            sum += power * factor;
            factor += factor;
        } while (previousSum != sum);
        return sum;
    }

    private static double tau(double x) {
        if (x == 0 || x == 1) {
            return 0;
        }
        double root = x;
        double factor = 1;
        double sum = 1 - x;
        double previousSum;
        do {
            root = Math.sqrt(root);
            previousSum = sum;
            factor *= 0.5;
            sum -= (1 - root) * (1 - root) * factor;
        } while (previousSum != sum);
        return sum / 3;
    }
}
