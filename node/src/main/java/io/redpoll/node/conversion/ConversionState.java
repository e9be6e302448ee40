package io.redpoll.node.conversion;

import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.NodeState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// This node's `nodes.conf`, which is only read, and how far its conversion has come. Safe for any thread.
///
/// The progress is in the file `cluster.conversion`:
///
/// ```text
/// redpoll-conversion 1
/// checksum 1a2b3c4d
/// founder 40 hexadecimal digits, or nothing
/// done false
/// ```
public final class ConversionState {
    private static final String FILE_NAME = "cluster.conversion";
    private static final Pattern CONTENT = Pattern.compile(format("(\\w+)", "(\\w*)", "(true|false)"));

    private final Path path;
    private final Disk disk;
    private final @Nullable NodesFile nodesFile;
    private volatile String founderId;
    private volatile boolean isDone;

    private ConversionState(Path path, Disk disk, @Nullable NodesFile nodesFile, String founderId, boolean isDone) {
        this.path = path;
        this.disk = disk;
        this.nodesFile = nodesFile;
        this.founderId = founderId;
        this.isDone = isDone;
    }

    /// The state of a node that has nothing to convert.
    public static ConversionState none(Path stateDirectory, Disk disk) {
        return new ConversionState(stateDirectory.resolve(FILE_NAME), disk, null, "", true);
    }

    /// Reads the files. A node that has never been in a shard gets the id from `nodes.conf`, so call this before the
    /// node reads its identity.
    ///
    /// @throws IOException if `nodes.conf` is damaged, or Redis has used it again since the conversion
    public static ConversionState open(Path nodesPath, Path stateDirectory, Disk disk) throws IOException {
        var nodesFile = readNodesFile(nodesPath).orElse(null);
        if (nodesFile == null) {
            return none(stateDirectory, disk);
        }
        var path = stateDirectory.resolve(FILE_NAME);
        var saved = CONTENT.matcher(disk.exists(path) ? disk.readText(path) : format("none", "", "false"));
        if (!saved.matches()) {
            throw new IOException(path + " is damaged. Delete it and start again");
        }
        boolean wasDone = Boolean.parseBoolean(saved.group(3));
        if (wasDone && !saved.group(1).equals(nodesFile.checksum())) {
            throw new IOException(nodesPath + " has changed since Redpoll took this cluster over, so Redis may have"
                    + " run here since. To take the cluster over again, stop all nodes and delete node.state,"
                    + " cluster.map, cluster.conversion and sentinel on each; here they are in " + stateDirectory
                    + ". To go on with Redpoll's cluster, move " + nodesPath.getFileName() + " away");
        }
        var state = new ConversionState(path, disk, nodesFile, saved.group(2), wasDone);
        if (!wasDone) {
            boolean isInShard = !takeNodeIdUnlessInShard(nodesFile.myself().id(), stateDirectory, disk);
            state.save(state.founderId, isInShard || nodesFile.isOfNewNode());
        }
        return state;
    }

    private static Optional<NodesFile> readNodesFile(Path path) throws IOException {
        try {
            return NodesFile.read(path);
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "Cannot take the cluster over from " + path + ": " + e.getMessage()
                            + ". Repair the file, or move it away to start as a new node",
                    e);
        }
    }

    /// Returns false if the node keeps its id, because it is in a shard.
    private static boolean takeNodeIdUnlessInShard(String id, Path directory, Disk disk) throws IOException {
        if (NodeState.readIfExists(directory, disk)
                .filter(state -> !state.shardId().isEmpty())
                .isPresent()) {
            return false;
        }
        disk.createDirectories(directory);
        new NodeState(id, "", 0, "").save(directory, disk);
        return true;
    }

    Optional<NodesFile> nodesFile() {
        return Optional.ofNullable(nodesFile);
    }

    boolean isDone() {
        return isDone;
    }

    /// The node that this one has voted for: see [FounderVote]. Empty before its first vote.
    String founderId() {
        return founderId;
    }

    void saveVote(String id) throws IOException {
        save(id, false);
    }

    void saveDone() throws IOException {
        save(founderId, true);
    }

    private void save(String nextFounderId, boolean isNowDone) throws IOException {
        disk.replaceAtomically(
                path, format(nodesFile().orElseThrow().checksum(), nextFounderId, Boolean.toString(isNowDone)));
        founderId = nextFounderId;
        isDone = isNowDone;
    }

    private static String format(String checksum, String founderId, String isDone) {
        return "redpoll-conversion 1\nchecksum " + checksum + "\nfounder " + founderId + "\ndone " + isDone + "\n";
    }
}
