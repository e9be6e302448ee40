package io.redpoll.node.family;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Sets;
import io.redpoll.platform.bytes.Slice;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The options without a value that commands on the expiry of hash fields have.
enum FieldOption {
    NX,
    XX,
    GT,
    LT,
    FNX,
    FXX,
    KEEPTTL,
    PERSIST;

    /// Those of HEXPIRE and its variants.
    static final ImmutableSet<FieldOption> OF_HEXPIRE = Sets.immutableEnumSet(NX, XX, GT, LT);

    static final ImmutableSet<FieldOption> OF_HGETEX = Sets.immutableEnumSet(PERSIST);
    static final ImmutableSet<FieldOption> OF_HSETEX = Sets.immutableEnumSet(NX, XX, FNX, FXX, KEEPTTL);

    /// The option that a word names, or null if it is none of the candidates.
    static @Nullable FieldOption find(Slice word, Set<FieldOption> candidates) {
        for (var option : candidates) {
            if (word.is(option.name())) {
                return option;
            }
        }
        return null;
    }

    /// The option that excludes this one in HSETEX, or this one if there is none.
    FieldOption opposite() {
        return switch (this) {
            case NX -> XX;
            case XX -> NX;
            case FNX -> FXX;
            case FXX -> FNX;
            default -> this;
        };
    }

    /// Whether the option takes the place of an expiry time.
    boolean excludesExpiryTime() {
        return this == KEEPTTL || this == PERSIST;
    }
}
