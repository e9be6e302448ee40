package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// A process that can open only a few files and connections.
@Needs(PROCESS)
@Rotates
class FewDescriptorsTest {
    private static final int DESCRIPTORS = 1000;

    @TempDir
    private Path directory;

    @Test
    void clientsLeaveEnoughDescriptorsForFiles() throws IOException {
        var idle = new ArrayList<RespClient>();
        try (var node = start(List.of(), "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            assertEquals("[$maxclients, $600]", peer.ask("CONFIG GET maxclients"));
            assertEquals(
                    "-ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system is not able"
                            + " to handle the specified number of clients, try with 600",
                    peer.ask("CONFIG SET maxclients 601"));
            for (int i = 0; i < DESCRIPTORS; i++) {
                var client = new RespClient(node.port);
                idle.add(client);
                client.ask("PING"); // returns when the node has admitted or rejected the client
            }
            assertEquals("+Background append only file rewriting started", peer.ask("BGREWRITEAOF"));
            Await.until(
                    "the file is rewritten", () -> peer.ask("INFO persistence").contains("aof_rewrites:1"));
        } finally {
            for (var client : idle) {
                client.close();
            }
        }
    }

    /// With a memory limit, the node keeps a descriptor for each of these clients until it has read its reply.
    @Test
    @EnabledOnOs(OS.LINUX)
    void closedUnixSocketClientsLeaveDescriptorsForOthers() throws IOException {
        var address = UnixDomainSocketAddress.of(directory.resolve("s"));
        var closed = new ArrayList<SocketChannel>();
        var limit = List.of("-Dredpoll.memory-limit=" + (256 << 20));
        try (var node = start(limit, "--unixsocket", address.getPath().toString());
                var observer = new RespClient(node.port)) {
            for (int i = 0; i < DESCRIPTORS; i++) {
                closed.add(SocketChannel.open(address));
                quitWithoutReading(closed.getLast());
            }

            try (var client = new RespClient(node.port)) {
                assertEquals("+PONG", client.ask("PING"));
            }
            assertEquals("+OK", observer.ask("SAVE"));
        } finally {
            for (var client : closed) {
                client.close();
            }
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void firstPeerNeedsNoFreeDescriptor() throws IOException, InterruptedException {
        try (var node = start(List.of());
                var peer = new RespClient(node.port)) {
            assertEquals("+PONG", peer.ask("PING"));
            var limiting = new ProcessBuilder("prlimit", "--pid=" + node.pid(), "--nofile=3:");
            assertEquals(0, limiting.start().waitFor());

            assertEquals("+OK", peer.ask("UPGRADE"));
        }
    }

    /// Returns when the node has replied or refused the client.
    private static void quitWithoutReading(SocketChannel client) {
        try {
            client.write(StandardCharsets.US_ASCII.encode("QUIT\r\n"));
            client.read(ByteBuffer.allocate(1));
        } catch (IOException refused) {
            // The node has closed the socket.
        }
    }

    private NodeProcess start(List<String> jvmOptions, String... options) throws IOException {
        var command = new ArrayList<>(NodeProgram.COMMAND);
        command.addAll(1, jvmOptions);
        command.addAll(0, List.of("sh", "-c", "ulimit -n " + DESCRIPTORS + "; exec \"$0\" \"$@\""));
        return new NodeProcess(directory, directory.resolve("node.log"), command, options);
    }
}
