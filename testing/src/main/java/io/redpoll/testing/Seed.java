package io.redpoll.testing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;

/// The seed of all random tests of a run: `-Dseed=N`, or else the first eight digits of the commit hash.
///
/// So each commit tries other input and other faults, and all runs of one commit try the same. The seed is printed once
/// for each class that uses it.
public final class Seed {
    /// Also the seed outside of a Git repository.
    private static final long FIXED_SEED = 1;

    private static final long RUN_SEED = isGiven() ? Long.parseLong(System.getProperty("seed")) : fromCommitHash();
    private static final StackWalker STACK_WALKER = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);
    private static final Set<Class<?>> PRINTED_CLASSES = ConcurrentHashMap.newKeySet();

    private Seed() {}

    /// The seed of this run.
    public static long get() {
        printOnce(STACK_WALKER.getCallerClass(), RUN_SEED);
        return RUN_SEED;
    }

    /// A seed for one of several rounds of a test. It depends only on the seed of this run and on `round`.
    public static long of(long round) {
        printOnce(STACK_WALKER.getCallerClass(), RUN_SEED);
        return new SplittableRandom(RUN_SEED).nextLong() + round;
    }

    /// The same seed for every commit, unless this is the full run or `-Dseed` is given. For a search that still finds
    /// rare old faults, which must not fail the build of an unrelated commit.
    public static long constantUntilFullRun() {
        long seed = isGiven() || Tier.current() == Tier.FULL ? RUN_SEED : FIXED_SEED;
        printOnce(STACK_WALKER.getCallerClass(), seed);
        return seed;
    }

    /// Whether the seed comes from `-Dseed`.
    public static boolean isGiven() {
        return System.getProperty("seed") != null;
    }

    private static void printOnce(Class<?> caller, long seed) {
        if (PRINTED_CLASSES.add(caller)) {
            System.out.println(caller.getSimpleName() + " runs with -Dseed=" + seed);
        }
    }

    private static long fromCommitHash() {
        try {
            var git = new ProcessBuilder("git", "rev-parse", "--verify", "HEAD")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            var hash = new String(git.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            return hash.isBlank() ? FIXED_SEED : Long.parseLong(hash.substring(0, 8), 16);
        } catch (IOException noGit) {
            return FIXED_SEED;
        }
    }
}
