package io.redpoll.node.config;

import java.nio.file.Path;

/// Settings of the journal and its append-only file; Redis's directives and defaults.
///
/// @param isAofEnabled `appendonly`: whether there is a file at all
/// @param dataDirectory `dir`: where `appendDirectoryName` lies
/// @param aofDirectoryName `appenddirname`: the name of a directory, not a path
/// @param aofFileName `appendfilename`: the prefix of the names of all its files
/// @param fsyncPolicy `appendfsync`
/// @param pausesFsyncOnRewrite `no-appendfsync-on-rewrite`
/// @param rewriteGrowthPercent `auto-aof-rewrite-percentage`: growth over the size after the last rewrite; 0 for
/// never
/// @param rewriteBytesMin `auto-aof-rewrite-min-size`
/// @param loadsTruncatedAof `aof-load-truncated`: whether an incomplete record at the end is cut off; otherwise the
///     node refuses to start
/// @param verifyMode `aof-verify`: whether files are loaded that were edited
/// @param writesAofTimestamps `aof-timestamp-enabled`: whether the file contains the time of its commands
/// @param replicationBacklogBytes `repl-backlog-size`: how much is kept in memory for replicas that reconnect
/// @param replicaLagBytesMax `client-output-buffer-limit replica`, the hard limit: a replica further behind than
///     this loses its place and needs a full resynchronization; 0 for no limit
@SuppressWarnings("InvalidParam") // the similar words are directives
public record JournalConfig(
        boolean isAofEnabled,
        Path dataDirectory,
        String aofDirectoryName,
        String aofFileName,
        Fsync fsyncPolicy,
        boolean pausesFsyncOnRewrite,
        int rewriteGrowthPercent,
        long rewriteBytesMin,
        boolean loadsTruncatedAof,
        Verify verifyMode,
        boolean writesAofTimestamps,
        long replicationBacklogBytes,
        long replicaLagBytesMax) {

    /// When written bytes are flushed to disk.
    public enum Fsync {
        /// Before the reply; one flush serves many replies.
        ALWAYS,
        /// Once a second.
        EVERYSEC,
        /// When the operating system decides.
        NO
    }

    /// Whether to load a file that checksums do not cover. A wrong checksum is refused unless it was accepted.
    public enum Verify {
        /// Files whose edit was accepted, or that another server wrote, are loaded with a warning.
        LENIENT,
        /// Such files are refused: each byte must be as this server wrote it.
        STRICT
    }

    public JournalConfig {
        requirePlainFileName("appenddirname", aofDirectoryName);
        requirePlainFileName("appendfilename", aofFileName);
        if (rewriteGrowthPercent < 0 || rewriteBytesMin < 0 || replicationBacklogBytes < 0 || replicaLagBytesMax < 0) {
            throw new IllegalArgumentException("sizes of the append-only file must not be negative");
        }
    }

    private static void requirePlainFileName(String directive, String name) {
        if (name.isEmpty() || name.indexOf('/') >= 0 || name.indexOf('\n') >= 0 || name.indexOf('"') >= 0) {
            throw new IllegalArgumentException(directive + " must be a plain file name");
        }
    }

    /// Redis's defaults, in `directory`.
    public static JournalConfig defaults(Path directory) {
        return defaults(directory, "appendonlydir", "appendonly.aof");
    }

    /// Redis's defaults except for the names.
    public static JournalConfig defaults(Path directory, String appendDirectoryName, String appendFileName) {
        return new JournalConfig(
                false,
                directory,
                appendDirectoryName,
                appendFileName,
                Fsync.EVERYSEC,
                false,
                100,
                64L << 20,
                true,
                Verify.LENIENT,
                false,
                1L << 20,
                256L << 20);
    }

    /// The same settings with another `dir`.
    public JournalConfig withDirectory(Path newDirectory) {
        return new JournalConfig(
                isAofEnabled,
                newDirectory,
                aofDirectoryName,
                aofFileName,
                fsyncPolicy,
                pausesFsyncOnRewrite,
                rewriteGrowthPercent,
                rewriteBytesMin,
                loadsTruncatedAof,
                verifyMode,
                writesAofTimestamps,
                replicationBacklogBytes,
                replicaLagBytesMax);
    }

    /// Where the files of the log are.
    public Path aofDirectoryPath() {
        return dataDirectory.resolve(aofDirectoryName);
    }
}
