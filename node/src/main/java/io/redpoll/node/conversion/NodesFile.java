package io.redpoll.node.conversion;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/// The `cluster-config-file` of one node of Redis or Valkey: the cluster as that node last saw it.
///
/// @param myself the line of the node that has written the file
/// @param lines all nodes, except those that were still being met
record NodesFile(String text, NodeLine myself, List<NodeLine> lines) {
    /// Twice what Redis recommends for one cluster.
    static final int NODES_MAX = 2_000;

    private static final int BYTES_MAX = 2 << 20;

    /// Returns empty if the file is missing or empty.
    ///
    /// @throws IllegalArgumentException with the reason if the file has another format
    static Optional<NodesFile> read(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            return Optional.empty();
        }
        try (var in = Files.newInputStream(path)) {
            var text = new String(in.readNBytes(BYTES_MAX + 1), UTF_8);
            return text.isBlank() ? Optional.empty() : Optional.of(parse(text));
        }
    }

    /// @throws IllegalArgumentException with the reason if the text has another format
    static NodesFile parse(String text) {
        if (text.length() > BYTES_MAX || text.lines().count() > NODES_MAX) {
            throw new IllegalArgumentException("it has more than " + NODES_MAX + " lines or " + BYTES_MAX + " bytes");
        }
        var byId = new LinkedHashMap<String, NodeLine>();
        int number = 0;
        for (var line : text.lines().toList()) {
            number++;
            if (!line.isBlank() && !line.startsWith("vars ")) {
                var node = parseLine(line, number);
                if (!node.isHandshake() && byId.put(node.id(), node) != null) {
                    throw new IllegalArgumentException("line " + number + " repeats node " + node.id());
                }
            }
        }
        var own = byId.values().stream().filter(NodeLine::isMyself).toList();
        if (own.size() != 1) {
            throw new IllegalArgumentException(own.size() + " lines have the flag myself, instead of one");
        }
        return new NodesFile(text, own.getFirst(), List.copyOf(byId.values()));
    }

    private static NodeLine parseLine(String line, int number) {
        try {
            return NodeLine.parse(line);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("line " + number + " has an invalid number or slot", e);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("line " + number + " is invalid: " + e.getMessage(), e);
        }
    }

    Optional<NodeLine> lineOf(String id) {
        return lines.stream().filter(line -> line.id().equals(id)).findFirst();
    }

    /// Whether the node has neither slots nor knows another node.
    boolean isOfNewNode() {
        return lines.size() == 1 && myself.slots().isEmpty();
    }

    /// Changes when Redis rewrites the file. Addresses do not count, because start scripts of containers edit them.
    String checksum() {
        var withoutAddresses = text.replaceAll("(?m)^(\\S+) \\S+", "$1").strip();
        return Hashing.crc32c().hashString(withoutAddresses, UTF_8).toString();
    }
}
