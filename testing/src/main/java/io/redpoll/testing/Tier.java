package io.redpoll.testing;

import java.util.Locale;

/// How much a test run covers. Each tier includes the ones before it. `-Dtier=ci` or `-Dtier=full` selects one.
public enum Tier {
    /// `./mvnw verify`: needs only a JDK.
    DEFAULT,
    /// `.ci/run`: adds the tests that have a [Need]. A skipped test is a failure.
    CI,
    /// `.ci/run full`: adds every fault and case that CI only samples, and runs random tests for longer.
    FULL;

    /// The tier of this run.
    ///
    /// @throws IllegalArgumentException if `-Dtier` names none
    public static Tier current() {
        return valueOf(System.getProperty("tier", "default").toUpperCase(Locale.ROOT));
    }

    /// Whether a run of this tier includes the tests of the other.
    public boolean includes(Tier other) {
        return compareTo(other) >= 0;
    }

    /// The one of three amounts of work, such as numbers of rounds, that belongs to this tier.
    public int pick(int forDefault, int forCi, int forFull) {
        return switch (this) {
            case DEFAULT -> forDefault;
            case CI -> forCi;
            case FULL -> forFull;
        };
    }
}
