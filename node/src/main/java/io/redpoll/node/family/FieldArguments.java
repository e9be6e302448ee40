package io.redpoll.node.family;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The arguments of HEXPIRE, HGETEX, HSETEX or a variant of them.
///
/// @param expiryForm null if the call has no expiry time
/// @param timeIndex the index of the expiry time
record FieldArguments(
        FieldRange fields,
        Set<FieldOption> options,
        @Nullable ExpiryForm expiryForm,
        int timeIndex) {
    boolean has(FieldOption option) {
        return options.contains(option);
    }
}
