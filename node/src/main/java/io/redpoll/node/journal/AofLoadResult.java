package io.redpoll.node.journal;

import java.util.List;

/// What [AofLoader] found.
///
/// @param hasFiles false if there was no file at all, as on a new node
/// @param endPosition the position after the last record; the journal continues there
/// @param epochHistory the epochs of the loaded history; empty if `wasExternallyEdited`
/// @param wasExternallyEdited whether the files were edited or written by another server. They can be loaded, but
///     their positions mean nothing to other nodes: a replica asks for a full resynchronization, a master begins a new
///     epoch (newer than `lastEpoch`), and both rewrite the file
/// @param mayLackRecentWrites whether the node has run with `appendonly no` since the last record
/// @param lastEpoch the newest epoch in the files, `wasExternallyEdited` or not; 0 for none
/// @param commandCount the number of commands that were passed to the sink
/// @param truncatedBytes how many bytes of an incomplete record were cut off
/// @param warnings messages to log, each naming a file and a byte offset
/// @param files the files that the writer continues
public record AofLoadResult(
        boolean hasFiles,
        long endPosition,
        EpochTable epochHistory,
        boolean wasExternallyEdited,
        boolean mayLackRecentWrites,
        long lastEpoch,
        long commandCount,
        long truncatedBytes,
        List<String> warnings,
        Files files) {

    /// The same files as if another server had written them.
    public AofLoadResult withoutEpochHistory() {
        return new AofLoadResult(
                hasFiles,
                endPosition,
                EpochTable.EMPTY,
                true,
                mayLackRecentWrites,
                0,
                commandCount,
                truncatedBytes,
                warnings,
                files);
    }

    /// The state of the files after loading; used only by [AofWriter].
    ///
    /// @param manifest empty if there is no manifest file
    /// @param lastBatchCrc the checksum of the last annotation in the last increment
    /// @param mayAppendToLastFile whether the last increment can be continued; otherwise a new one is needed
    public record Files(Manifest manifest, int lastBatchCrc, boolean mayAppendToLastFile) {}
}
