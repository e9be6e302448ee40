package io.redpoll.node.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.redpoll.platform.file.DurableFile;
import io.redpoll.proto.rpc.ClusterMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The last cluster map that a node was sent, kept in its directory, so that it can serve while no sentinel answers.
final class MapFile {
    private static final String FILE_NAME = "cluster.map";

    private final Path file;

    MapFile(Path stateDirectory) {
        file = stateDirectory.resolve(FILE_NAME);
    }

    /// The map, an empty one if there is none.
    ///
    /// @throws IOException if there is one that cannot be read
    ClusterMap read() throws IOException {
        if (!Files.exists(file)) {
            return ClusterMap.getDefaultInstance();
        }
        try {
            return ClusterMap.parseFrom(Files.readAllBytes(file));
        } catch (InvalidProtocolBufferException e) {
            throw new IOException(file + " is damaged: remove it, the sentinels will send the map again", e);
        }
    }

    /// Replaces the file as a whole.
    synchronized void write(ClusterMap map) throws IOException {
        DurableFile.write(file, map.toByteArray());
    }
}
