package io.redpoll.node.replication;

import io.redpoll.node.journal.Disk;
import io.redpoll.node.shard.Master;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The role of a node without a cluster when it stopped, so that it has the same role after a restart. Redis rewrites
/// its configuration file for this purpose; we keep a file beside `node.state`.
///
/// ```text
/// redpoll-last-role 1
/// led 7
/// following 127.0.0.1 6379 grpc false
/// configured 127.0.0.1 6379
/// sentinels true
/// rewritten 127.0.0.1 6380
/// ```
///
/// @param lastEpochAsMaster the last epoch in which this node was the master; 0 for none
/// @param followedMaster the master that this node followed; null if this node was the master
/// @param configuredReplicaOf the value of `replicaof` that the next start gets, unless an operator wants another role
/// @param rewrittenReplicaOf a second such value, which CONFIG REWRITE has written to a file that may be overridden or
///     restored
/// @param hasSentinels whether sentinels have watched this node
record LastRole(
        long lastEpochAsMaster,
        @Nullable Master followedMaster,
        String configuredReplicaOf,
        String rewrittenReplicaOf,
        boolean hasSentinels) {
    static final String FILE_NAME = "last-role";

    private static final String HEADER_LINE = "redpoll-last-role 1";
    private static final String HAS_SENTINELS_LINE = "sentinels true";
    private static final String REWRITTEN_LINE_PREFIX = "rewritten";

    /// Null if the node never had a role. A file that cannot be parsed is ignored: the configuration decides then.
    static @Nullable LastRole read(Path directory, Disk disk) throws IOException {
        var path = directory.resolve(FILE_NAME);
        if (!disk.exists(path)) {
            return null;
        }
        var text = disk.readText(path);
        try {
            var lines = text.split("\n", -1);
            if (!lines[0].equals(HEADER_LINE)) {
                return null;
            }
            var configuredReplicaOf = stripPrefix("configured", lines[3]);
            var lastLine = lines[lines.length - 2];
            return new LastRole(
                    Long.parseLong(stripPrefix("led", lines[1])),
                    parseMaster(stripPrefix("following", lines[2])),
                    configuredReplicaOf,
                    lastLine.startsWith(REWRITTEN_LINE_PREFIX)
                            ? stripPrefix(REWRITTEN_LINE_PREFIX, lastLine)
                            : configuredReplicaOf,
                    lines[4].equals(HAS_SENTINELS_LINE)); // earlier versions did not write this line
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException damaged) {
            return null;
        }
    }

    private static String stripPrefix(String prefix, String line) {
        if (!line.startsWith(prefix)) {
            throw new IllegalArgumentException(line);
        }
        return line.substring(prefix.length()).strip();
    }

    private static @Nullable Master parseMaster(String text) {
        if (text.isEmpty()) {
            return null;
        }
        var words = text.split(" ", -1);
        return new Master(
                "", words[0], Integer.parseInt(words[1]), words[2].equals("psync"), Boolean.parseBoolean(words[3]));
    }

    void save(Path directory, Disk disk) throws IOException {
        disk.replaceAtomically(directory.resolve(FILE_NAME), toFileText());
    }

    private String toFileText() {
        var master = followedMaster;
        return HEADER_LINE + "\nled " + lastEpochAsMaster + "\nfollowing"
                + (master == null
                        ? ""
                        : " " + master.host() + " " + master.port() + " " + (master.usesPsync() ? "psync" : "grpc")
                                + " " + master.mayReplaceReplicaData())
                + "\nconfigured " + configuredReplicaOf + "\n" + (hasSentinels ? HAS_SENTINELS_LINE + "\n" : "")
                + (rewrittenReplicaOf.equals(configuredReplicaOf)
                        ? ""
                        : REWRITTEN_LINE_PREFIX + " " + rewrittenReplicaOf + "\n");
    }
}
