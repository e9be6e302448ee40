package io.redpoll.node.store.stream;

/// How a stream is trimmed: to a number of entries, or to a minimum id.
///
/// @param isByMinId whether `minId` is used; otherwise `maxLength`
/// @param isApproximate whether to remove whole chunks only, so that a few more entries may stay. As in Redis,
///     it has this effect only with [References#KEEP]
/// @param removedEntriesMax the most entries to remove; 0 for no limit
/// @param pendingEntryPolicy what to do with entries that consumer groups still refer to
public record StreamTrim(
        boolean isByMinId,
        long maxLength,
        StreamId minId,
        boolean isApproximate,
        long removedEntriesMax,
        References pendingEntryPolicy) {
    /// What happens to the pending entries of groups when the entries themselves are removed.
    public enum References {
        /// They stay.
        KEEP,
        /// They are removed, too.
        DELETE,
        /// An entry is removed only if every group has received and acknowledged it.
        ACKNOWLEDGED
    }
}
