package io.redpoll.chaos.cluster;

import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Provides the network address and the disk of each process of [LocalServers].
public interface Hosts extends AutoCloseable {
    /// All servers share the loopback address and the disk of this machine.
    Hosts LOOPBACK = new Hosts() {
        @Override
        public ClusterServer add(Kind kind) {
            int port = Ports.take(1);
            return new ClusterServer((kind == Kind.NODE ? "node-" : "sentinel-") + port, kind, bind(), port);
        }

        @Override
        public String bind() {
            return "127.0.0.1";
        }
    };

    /// Chooses the name and the address of a new server.
    ClusterServer add(Kind kind);

    /// The address at which each server listens.
    String bind();

    /// Prepares the host of a new server.
    ///
    /// @param home the server's data directory, which is still empty
    default void prepare(ClusterServer server, Path home) throws IOException {}

    /// Changes a server's command line so that the server runs on its host.
    default List<String> command(ClusterServer server, List<String> command) {
        return command;
    }

    /// Called when all servers have ended.
    @Override
    default void close() {}
}
