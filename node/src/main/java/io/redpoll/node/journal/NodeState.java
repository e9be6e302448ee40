package io.redpoll.node.journal;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;

/// The file with a node's identity and its promise. It outlives everything else in the node's directory.
///
/// ```text
/// redpoll-node-state 1
/// node 40 hexadecimal digits
/// shard
/// promised 7
/// coordinator 9f…
/// crc 1a2b3c4d
/// ```
///
/// @param nodeId created once for a data directory
/// @param shardId empty while the node belongs to none
/// @param promisedEpoch older epochs are refused; 0 before the first promise
/// @param coordinator the coordinator to which that epoch was promised; empty before the first
public record NodeState(String nodeId, String shardId, long promisedEpoch, String coordinator) {
    public static final String FILE_NAME = "node.state";

    private static final String HEADER_LINE = "redpoll-node-state 1\n";

    public NodeState {
        if (!nodeId.matches("[0-9a-f]{40}")) {
            throw new IllegalArgumentException("a node's id is 40 hexadecimal digits, not \"" + nodeId + "\"");
        }
        if (promisedEpoch < 0 || shardId.indexOf('\n') >= 0 || coordinator.indexOf('\n') >= 0) {
            throw new IllegalArgumentException("a shard's or coordinator's name is one line, an epoch is not negative");
        }
    }

    /// Reads the state from `directory`. If there is no file, creates the state of a new node and saves it durably.
    ///
    /// @throws JournalException if the file is damaged: a node that forgot its promises must not rejoin its shard
    public static NodeState readOrCreate(Path directory, Disk disk, RandomGenerator random) throws IOException {
        var saved = readIfExists(directory, disk);
        if (saved.isPresent()) {
            return saved.get();
        }
        var idBytes = new byte[20];
        random.nextBytes(idBytes);
        var state = new NodeState(HexFormat.of().formatHex(idBytes), "", 0, "");
        disk.createDirectories(directory);
        state.save(directory, disk);
        return state;
    }

    /// Like [#readOrCreate], but creates nothing.
    public static Optional<NodeState> readIfExists(Path directory, Disk disk) throws IOException {
        var path = directory.resolve(FILE_NAME);
        return disk.exists(path) ? Optional.of(read(path, disk)) : Optional.empty();
    }

    public NodeState withShardId(String id) {
        return new NodeState(nodeId, id, promisedEpoch, coordinator);
    }

    public NodeState withPromise(long epoch, String promisedTo) {
        return new NodeState(nodeId, shardId, epoch, promisedTo);
    }

    /// Replaces the file: atomic, and durable when this returns.
    public void save(Path directory, Disk disk) throws IOException {
        disk.replaceAtomically(directory.resolve(FILE_NAME), toFileText());
    }

    private String toFileText() {
        var lines = HEADER_LINE + "node " + nodeId + "\nshard " + shardId + "\npromised " + promisedEpoch
                + "\ncoordinator " + coordinator + "\n";
        return lines + "crc " + crcOf(lines) + "\n";
    }

    private static String crcOf(String lines) {
        var crc = new CRC32C();
        crc.update(lines.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }

    private static NodeState read(Path path, Disk disk) throws IOException {
        var text = disk.readText(path);
        try {
            var lines = text.split("\n", -1);
            var state = new NodeState(
                    valueAfterPrefix("node ", lines[1]),
                    valueAfterPrefix("shard ", lines[2]),
                    Long.parseLong(valueAfterPrefix("promised ", lines[3])),
                    valueAfterPrefix("coordinator ", lines[4]));
            if (state.toFileText().equals(text)) {
                return state;
            }
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException damaged) {
            // Fall through to the exception below, which is the same for all kinds of damage.
        }
        throw new JournalException(
                ("%s is damaged: the node cannot know which masters it has accepted. Restore the file, or move the"
                                + " whole data directory away so that the node joins as a new one.")
                        .formatted(path));
    }

    private static String valueAfterPrefix(String prefix, String line) {
        if (!line.startsWith(prefix)) {
            throw new IllegalArgumentException(line);
        }
        return line.substring(prefix.length());
    }
}
