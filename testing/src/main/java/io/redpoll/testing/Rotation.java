package io.redpoll.testing;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/// Chooses among tests and cases that together take too long for CI. The choice depends on the [Seed], so each commit
/// runs other ones. [Tier#FULL] runs all.
///
/// JUnit loads this filter in every JVM that runs tests.
public final class Rotation implements PostDiscoveryFilter {
    /// CI runs one of this many tests that are marked with [Rotates].
    private static final int RUN_ONE_IN = 10;

    /// All cases in the full run; otherwise at most `count` of them. `-Dcases=REGEX` selects the cases whose names
    /// contain a match instead.
    ///
    /// @param cases with a `toString` that is the same in every run
    public static <T> List<T> sample(List<T> cases, int count) {
        var wanted = System.getProperty("cases");
        if (wanted != null) {
            var names = Pattern.compile(wanted).asPredicate();
            return cases.stream().filter(each -> names.test(each.toString())).toList();
        }
        if (Tier.current() == Tier.FULL) {
            return cases;
        }
        var shuffled = new ArrayList<>(cases);
        Collections.shuffle(shuffled, randomFor(cases.toString()));
        return shuffled.subList(0, Math.min(count, shuffled.size()));
    }

    /// Each choice has its own random numbers. Otherwise, two choices would always come in the same combination.
    private static SplittableRandom randomFor(String choice) {
        return new SplittableRandom(Seed.of(choice.hashCode()));
    }

    @Override
    public FilterResult apply(TestDescriptor test) {
        if (Tier.current() != Tier.CI
                || System.getProperty("test") != null
                || !(test.getSource().orElse(null) instanceof MethodSource source)) {
            return FilterResult.included("no rotation");
        }
        var type = source.getJavaClass();
        boolean allRotate = type.isAnnotationPresent(Rotates.class);
        if (allRotate && hasSharedSetUp(type)) {
            return includeBySeed(type.getName());
        }
        return allRotate || source.getJavaMethod().isAnnotationPresent(Rotates.class)
                ? includeBySeed(type.getName() + "#" + source.getMethodName())
                : FilterResult.included("runs for every commit");
    }

    /// Such a class rotates as a whole, because its set-up can take longer than its tests.
    private static boolean hasSharedSetUp(Class<?> type) {
        return Arrays.stream(type.getDeclaredMethods()).anyMatch(method -> method.isAnnotationPresent(BeforeAll.class));
    }

    private static FilterResult includeBySeed(String name) {
        return FilterResult.includedIf(randomFor(name).nextInt(RUN_ONE_IN) == 0);
    }
}
