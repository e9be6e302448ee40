package io.redpoll.node.command;

import io.redpoll.platform.bytes.Slice;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// What a blocking command waits for: a value at one of its keys.
///
/// @param firstKeyIndex position among the call's arguments of the first key that is waited for
/// @param lastKeyIndex position of the last such key; all arguments between them are keys
/// @param awaitedTypeCode the type of value that is needed, one of [io.redpoll.node.store.Type]; the wait continues if
///     the key gets another type
/// @param timeoutMs when to reply with nil; 0 for no timeout
/// @param failsOnKeyDeletion whether `retryAction` also runs, and throws an error, if one of the keys is deleted or
///     gets another type; otherwise the wait continues
/// @param nextRetryDelayMs supplies the milliseconds until the command is retried even if no key has changed, 0 or
///     less to retry now; null to retry only after a change
/// @param retryAction runs the command again, each time that one of the keys was changed and has the type
public record AwaitedKeys(
        int firstKeyIndex,
        int lastKeyIndex,
        int awaitedTypeCode,
        long timeoutMs,
        boolean failsOnKeyDeletion,
        @Nullable LongSupplier nextRetryDelayMs,
        Retry retryAction) {
    /// Tries a blocked command again, on one of its keys.
    @FunctionalInterface
    public interface Retry {
        /// Called when a key that the command waits for may have the elements that it needs. The caller holds the
        /// slot locks of this key and of the command's keys that it does not wait for.
        ///
        /// If it succeeds, it does what the command would have done at once: it changes the data, journals a
        /// deterministic command ([Call#journalAs(int)]), and replies.
        ///
        /// @param call the arguments as they were when the wait began; its session is an offloaded session that
        ///     acts for the client
        /// @param key the key that may be ready
        /// @return false if it found nothing, and neither changed data nor replied: the wait continues
        /// @throws CommandException with the error that ends the wait
        boolean tryServe(Call call, Slice key);
    }

    /// For a command that is retried only when one of its keys has changed and has the right type.
    public AwaitedKeys(int firstKeyIndex, int lastKeyIndex, int awaitedTypeCode, long timeoutMs, Retry retryAction) {
        this(firstKeyIndex, lastKeyIndex, awaitedTypeCode, timeoutMs, false, null, retryAction);
    }
}
