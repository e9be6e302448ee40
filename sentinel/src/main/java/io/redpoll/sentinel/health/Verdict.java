package io.redpoll.sentinel.health;

import org.jspecify.annotations.Nullable;

/// A sentinel's view of a node: up or down.
///
/// @param freshObservation its last reply, if it is recent enough; null if there is none
/// @param isSubjectivelyDown subjectively: silent for down-after-milliseconds or crashed, as seen from here
/// @param isObjectivelyDown according to a quorum of sentinels
public record Verdict(@Nullable Observation freshObservation, boolean isSubjectivelyDown, boolean isObjectivelyDown) {
    public static final Verdict UNKNOWN = new Verdict(null, false, false);
}
