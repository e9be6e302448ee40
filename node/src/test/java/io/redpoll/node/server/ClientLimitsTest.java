package io.redpoll.node.server;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.journal.Disk;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.RespCommands;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientLimitsTest {
    @Test
    void noCommandMakesAStringThatMaxmemoryCannotHold() throws IOException {
        var tooLong = "-ERR string exceeds maximum allowed size (proto-max-bulk-len)";
        try (var node = TestServers.start("--maxmemory", "50mb");
                var peer = new RespClient(node.port())) {
            assertEquals(tooLong, peer.ask("SETRANGE k 60000000 x"));
            assertEquals(tooLong, peer.ask("SETBIT k 480000000 1"));
            assertEquals(tooLong, peer.ask("BITFIELD k SET u8 480000000 1"));
            assertEquals(":0", peer.ask("GETBIT k 480000000"));
            assertEquals("[:0]", peer.ask("BITFIELD k GET u8 480000000"));
            assertEquals(":40000001", peer.ask("SETRANGE k 40000000 x"));
        }
    }

    @Test
    void waitingRequestsRunBeforeALaterProtocolError() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            peer.sendRaw("BLPOP list 0.01\r\nINCR n\r\n*1\r\n$x\r\n".getBytes(StandardCharsets.US_ASCII));

            peer.skipReply();
            assertEquals(":1", peer.read());
            assertEquals("-ERR Protocol error: invalid bulk length", peer.read());
        }
    }

    @Test
    void longStringsSurviveARestartWithLowerLimits(@TempDir Path directory) throws IOException {
        try (var node = restarted(directory);
                var peer = new RespClient(node.port())) {
            assertEquals(":2000001", peer.ask("SETRANGE a 2000000 x"));
            assertEquals(":2000002", peer.ask("APPEND a y"));
            assertEquals(":0", peer.ask("SETBIT b 16000000 1"));
            assertEquals("[:0, :0]", peer.ask("BITFIELD c GET u8 16000000 SET u8 16000000 1"));
        }
        try (var node = restarted(directory, "--proto-max-bulk-len", "1mb", "--maxmemory", "1mb");
                var peer = new RespClient(node.port())) {
            assertEquals(":2000002", peer.ask("STRLEN a"));
            assertEquals(":2000001", peer.ask("STRLEN b"));
            assertEquals(":2000001", peer.ask("STRLEN c"));
        }
    }

    @Test
    @Needs(TIME)
    void persistedLibraryMayLoadLongerThanTheLimitForClients(@TempDir Path directory) throws IOException {
        var library = "#!lua name=slow\nfor i = 1, %d do end redis.register_function('f', function() return 1 end)";
        long rounds = 1_000_000;
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            while (peer.ask("FUNCTION LOAD REPLACE \"" + library.formatted(rounds) + "\"")
                    .equals("$slow")) {
                rounds *= 2;
            }
        }

        Files.writeString(directory.resolve("appendonly.aof"), resp("FUNCTION", "LOAD", library.formatted(2 * rounds)));

        try (var node = restarted(directory);
                var peer = new RespClient(node.port())) {
            assertEquals(":1", peer.ask("FCALL f 0"));
        }
    }

    /// Before version 7, Redis wrote the scripts themselves to the append-only file, not their effects.
    @Test
    void longStringsOfScriptsSurviveARestartWithLowerLimits(@TempDir Path directory) throws IOException {
        Files.writeString(
                directory.resolve("appendonly.aof"), resp("EVAL", "redis.call('SETRANGE', 'a', 2000000, 'x')", "0"));
        try (var node = restarted(directory, "--proto-max-bulk-len", "1mb");
                var peer = new RespClient(node.port())) {
            assertEquals(":2000001", peer.ask("STRLEN a"));
        }
    }

    @Test
    void polygonsFromAnotherServerMayExceedTheVertexLimit(@TempDir Path directory) throws IOException {
        var search = "GEOSEARCHSTORE found places BYPOLYGON 1001 13 38" + " 13.5 38.5 14 38".repeat(500);
        Files.writeString(
                directory.resolve("appendonly.aof"),
                resp("GEOADD", "places", "13.361389", "38.115556", "Palermo") + resp(search.split(" ", -1)));
        try (var node = restarted(directory);
                var peer = new RespClient(node.port())) {
            assertEquals("[$Palermo]", peer.ask("ZRANGE found 0 -1"));
        }
    }

    private static String resp(String... words) {
        return RespCommands.encodeAsText(List.of(words));
    }

    private static Node restarted(Path directory, String... limits) throws IOException {
        var directives = Stream.concat(Stream.of("--appendonly", "yes"), Stream.of(limits));
        return TestServers.start(Disk.system(), directory, error -> {}, directives.toArray(String[]::new));
    }

    @Test
    void clientAboveMaxclientsIsRejected() throws IOException {
        try (var node = TestServers.start("--maxclients", "1");
                var first = new RespClient(node.port())) {
            assertEquals("+PONG", first.ask("PING"));
            try (var second = new RespClient(node.port())) {
                assertEquals("-ERR max number of clients reached", second.read());
                assertEquals("(closed)", second.read());
            }
            assertEquals("+OK", first.ask("CONFIG SET maxclients 2"));
            try (var second = new RespClient(node.port())) {
                assertEquals("+PONG", second.ask("PING"));
            }
        }
    }

    /// The setting also applies to clients that are already connected.
    @Test
    void idleClientIsClosed() throws IOException {
        try (var node = TestServers.start();
                var idle = new RespClient(node.port());
                var subscriber = new RespClient(node.port())) {
            assertEquals("[$subscribe, $c, :1]", subscriber.ask("SUBSCRIBE c"));
            assertEquals("+OK", idle.ask("CONFIG SET timeout 1"));
            assertEquals("(closed)", idle.read());
            assertEquals("[$pong, $]", subscriber.ask("PING"));
        }
    }

    @Test
    void clientAboveTheOutputBufferLimitIsClosed() throws IOException {
        try (var node = TestServers.start("--client-output-buffer-limit", "normal", "1mb", "0", "0");
                var slow = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            other.send("SET a " + "x".repeat(4_000_000));
            assertEquals("+OK", other.read());
            var inOneWrite = "GET a\r\n".repeat(20); // a second one might find the connection closed
            slow.sendRaw(inOneWrite.getBytes(StandardCharsets.US_ASCII));
            awaitStat(other, "client_output_buffer_limit_disconnections:1");
        }
    }

    @Test
    void clientAboveTheQueryBufferLimitIsClosed() throws IOException {
        try (var node = TestServers.start("--client-query-buffer-limit", "1mb");
                var greedy = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            try {
                greedy.sendRaw(("*2\r\n$3\r\nGET\r\n$3000000\r\n" + "x".repeat(2_000_000))
                        .getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                // the connection was closed while the client was still sending
                assertTrue(String.valueOf(e.getMessage()).length() > 0);
            }
            assertEquals("(closed)", greedy.read());
            awaitStat(other, "client_query_buffer_limit_disconnections:1");
        }
    }

    @Test
    void newArgumentLimitAppliesToAllClients() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            assertEquals("+OK", peer.ask("CONFIG SET proto-max-bulk-len 1mb"));
            peer.sendRaw("*2\r\n$3\r\nGET\r\n$2000000\r\n".getBytes(StandardCharsets.US_ASCII));
            assertEquals("-ERR Protocol error: invalid bulk length", peer.read());
        }
    }

    @Test
    void resetRestoresTheLimitsForUnauthenticatedClients() throws IOException {
        try (var node = TestServers.start("--requirepass", "secret");
                var peer = new RespClient(node.port())) {
            assertEquals("+OK", peer.ask("AUTH secret"));
            assertEquals("+RESET", peer.ask("RESET"));
            assertEquals("-ERR Protocol error: unauthenticated multibulk length", peer.ask("MGET" + " k".repeat(10)));
        }
    }

    @Test
    void noArgumentIsLongerThanAGigabyte() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            assertEquals(
                    "-ERR CONFIG SET failed (possibly related to argument 'proto-max-bulk-len') - argument must be"
                            + " between 1048576 and 1073741824 inclusive",
                    peer.ask("CONFIG SET proto-max-bulk-len 1073741825"));
            assertEquals("+OK", peer.ask("CONFIG SET proto-max-bulk-len 1gb"));
            assertEquals(
                    "-ERR string exceeds maximum allowed size (proto-max-bulk-len)",
                    peer.ask("SETRANGE k 1073741824 x"));
            assertEquals(":0", peer.ask("EXISTS k"));
        }
    }

    @Test
    void clientsThatUseMostMemoryAreClosedFirst() throws IOException {
        try (var node = TestServers.start();
                var big = new RespClient(node.port());
                var spared = new RespClient(node.port());
                var small = new RespClient(node.port())) {
            assertEquals("+OK", spared.ask("CLIENT NO-EVICT ON"));
            for (var peer : new RespClient[] {big, spared}) {
                peer.sendRaw(("*2\r\n$3\r\nGET\r\n$5000000\r\n" + "x".repeat(4_000_000))
                        .getBytes(StandardCharsets.US_ASCII));
            }
            assertEquals("+OK", small.ask("CLIENT NO-EVICT ON"));
            assertEquals("+OK", small.ask("CONFIG SET maxmemory-clients 6mb"));
            assertEquals("(closed)", big.read());
            awaitStat(small, "evicted_clients:1");
            spared.sendRaw("x".repeat(1_000_000).getBytes(StandardCharsets.US_ASCII));
            spared.sendRaw("\r\n".getBytes(StandardCharsets.US_ASCII));
            assertEquals("$nil", spared.read());
        }
    }

    /// Connects with a small receive buffer, so that unread replies pile up in the node.
    private static Socket connectWithoutReading(int port) throws IOException {
        var socket = new Socket();
        socket.setReceiveBufferSize(4096);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return socket;
    }

    @Test
    void unauthenticatedClientThatDoesNotReadIsClosed() throws IOException {
        try (var node = TestServers.start("--requirepass", "secret");
                var stranger = connectWithoutReading(node.port());
                var other = new RespClient(node.port())) {
            assertEquals("+OK", other.ask("AUTH secret"));
            var requests = "PING\r\n".repeat(20).getBytes(StandardCharsets.US_ASCII);
            assertThrows(IOException.class, () -> {
                for (int i = 0; i < 1_000_000; i++) {
                    stranger.getOutputStream().write(requests);
                }
            });
            awaitStat(other, "client_output_buffer_limit_disconnections:1");
        }
    }

    @Test
    void clientThatReadsMayPipelineBeforeItsLogin() throws IOException {
        try (var node = TestServers.start("--requirepass", "secret");
                var peer = new RespClient(node.port())) {
            peer.sendRaw(("PING\r\n".repeat(200) + "AUTH secret\r\n").getBytes(StandardCharsets.US_ASCII));
            for (int i = 0; i < 200; i++) {
                assertEquals("-NOAUTH Authentication required.", peer.read());
            }
            assertEquals("+OK", peer.read());
        }
    }

    /// Some clients send a whole pipeline before they read the first reply.
    @Test
    void longPipelineIsRunBeforeItsRepliesAreRead() throws IOException {
        int count = 300_000;
        try (var node = TestServers.start();
                var client = connectWithoutReading(node.port())) {
            client.getOutputStream().write("ECHO 0123456789\r\n".repeat(count).getBytes(StandardCharsets.US_ASCII));
            client.setReceiveBufferSize(1 << 20);
            var reply = "$10\r\n0123456789\r\n";
            var replies = client.getInputStream().readNBytes(count * reply.length());
            assertEquals(reply.repeat(count), new String(replies, StandardCharsets.US_ASCII));
        }
    }

    @Test
    void requestsPauseWhileTheClientReadsNoReplies() throws IOException {
        try (var node = TestServers.start();
                var greedy = connectWithoutReading(node.port());
                var other = new RespClient(node.port())) {
            other.send("SET a " + "x".repeat(100_000));
            assertEquals("+OK", other.read());
            greedy.getOutputStream().write("GET a\r\n".repeat(10_000).getBytes(StandardCharsets.US_ASCII));
            // The unread bytes may fall below the limit again, because the kernel takes some after the node has paused.
            Await.until("the limit is reached", () -> other.infoNumber("keyspace_hits") >= (32 << 20) / 100_000);
            assertTrue(unreadBytes(other) < 40 << 20);
        }
    }

    /// Each buffer also uses heap memory, so one buffer for each message would be too expensive.
    @ParameterizedTest
    @ValueSource(strings = {"HELLO 3\r\nCLIENT TRACKING ON BCAST", "PSUBSCRIBE *", "MONITOR"})
    @Rotates
    void messagesThatAClientDoesNotReadShareBuffers(String listen) throws IOException {
        try (var node = TestServers.start();
                var stalled = connectWithoutReading(node.port());
                var other = new RespClient(node.port())) {
            stalled.getOutputStream().write((listen + "\r\n").getBytes(StandardCharsets.US_ASCII));
            var name = "x".repeat(4000);
            while (unreadBytes(other) < 4 << 20) {
                other.ask("SET " + name + " 1");
                other.ask("PUBLISH " + name + " 1");
            }
            assertTrue(largest("oll", other) < 100);
        }
    }

    @Test
    @Rotates
    void unreadInvalidationsAreCoalesced() throws IOException {
        try (var node = TestServers.start();
                var stalled = connectWithoutReading(node.port());
                var other = new RespClient(node.port())) {
            stalled.getOutputStream()
                    .write("HELLO 3\r\nCLIENT TRACKING ON BCAST\r\n".getBytes(StandardCharsets.US_ASCII));
            var name = "x".repeat(60_000);
            for (int i = 0; i < 1000; i++) {
                other.ask("SET " + name + " 1");
            }
            assertTrue(unreadBytes(other) < 40 << 20);
        }
    }

    private static long unreadBytes(RespClient peer) throws IOException {
        return largest("omem", peer);
    }

    private static long largest(String field, RespClient peer) throws IOException {
        var lines = peer.ask("CLIENT LIST");
        return Pattern.compile(field + "=(\\d+)")
                .matcher(lines)
                .results()
                .mapToLong(found -> Long.parseLong(found.group(1)))
                .max()
                .orElse(0);
    }

    private static void awaitStat(RespClient peer, String line) throws IOException {
        for (int attempt = 0; attempt < 10_000; attempt++) {
            if (peer.ask("INFO stats").contains(line + "\\r")) {
                return;
            }
        }
        throw new AssertionError("INFO never says " + line);
    }

    @Test
    void portCanBeChangedAtRuntime() throws IOException {
        try (var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            int before = node.port();
            int free;
            try (var other = TestServers.start()) {
                free = other.port();
                assertEquals(
                        "-ERR CONFIG SET failed (possibly related to argument 'port') - Unable to listen on this port."
                                + " Check server logs.",
                        peer.ask("CONFIG SET maxmemory 5 port " + free));
                assertEquals("[$maxmemory, $0]", peer.ask("CONFIG GET maxmemory"));
            }
            assertEquals("+OK", peer.ask("CONFIG SET port " + free));
            try (var newcomer = new RespClient(free)) {
                assertEquals("+PONG", newcomer.ask("PING"));
            }
            assertEquals("+PONG", peer.ask("PING"));
            assertEquals("+OK", peer.ask("CONFIG SET port " + before));
            assertEquals("+OK", peer.ask("CONFIG SET bind \"127.0.0.1 -::1\""));
            try (var newcomer = new RespClient(before)) {
                assertEquals("+PONG", newcomer.ask("PING"));
            }
            assertEquals(
                    "-ERR CONFIG SET failed (possibly related to argument 'bind') - Failed to bind to specified"
                            + " addresses.",
                    peer.ask("CONFIG SET bind 203.0.113.1"));
            try (var newcomer = new RespClient(before)) {
                assertEquals("+PONG", newcomer.ask("PING"));
            }
        }
    }

    @Test
    void nodeOfAClusterMovesToNewAddresses() throws IOException {
        var other = InetAddress.getByName("127.0.0.2");
        try (var member = TestServers.start("--cluster-enabled", "yes", "--bind", "*");
                var peer = new RespClient(member.port())) {
            assertTrue(peer.ask("CONFIG SET bind 203.0.113.1").contains("Failed to bind"));

            assertEquals("+OK", peer.ask("CONFIG SET bind 127.0.0.1"));

            assertThrows(IOException.class, () -> new RespClient(other, member.port()).close());
        }
    }

    /// Uses the process's own group, because any other group would require privileges.
    @Test
    void theUnixSocketBelongsToTheConfiguredGroup(@TempDir Path directory) throws IOException {
        var path = directory.resolve("s");
        var group = Files.getAttribute(directory, "posix:group").toString();
        try (var node = TestServers.start("--unixsocket", path.toString(), "--unixsocketgroup", group)) {
            assertEquals(group, Files.getAttribute(path, "posix:group").toString());
            assertTrue(node.port() > 0);
        }
        var error = assertThrows(
                Throwable.class,
                () -> TestServers.start("--unixsocket", path.toString(), "--unixsocketgroup", "no-such-group"));
        assertTrue(String.valueOf(error.getMessage()).contains("there is no group no-such-group"), error.toString());
    }

    @Test
    void clientsCanConnectOverAUnixSocket(@TempDir Path directory) throws IOException {
        var path = directory.resolve("s");
        try (var node = TestServers.start("--unixsocket", path.toString(), "--unixsocketperm", "700");
                var client = SocketChannel.open(StandardProtocolFamily.UNIX);
                var peer = new RespClient(node.port())) {
            assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(path)));
            assertEquals("+PONG\r\n", ping(client, path));
            assertTrue(peer.ask("CLIENT LIST FLAGS U").contains(" addr=" + path + ":0 laddr=" + path + ":0 "));
        }
        assertTrue(Files.notExists(path));
    }

    @Test
    void relativeUnixSocketWorksInADirectoryWithALongPath(@TempDir Path directory) throws IOException {
        var home = Files.createDirectory(directory.resolve("d".repeat(120)));
        var link = Files.createSymbolicLink(directory.resolve("link"), home);
        try (var _ = TestServers.start("--dir", home.toString(), "--unixsocket", "s");
                var client = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            assertEquals("+PONG\r\n", ping(client, link.resolve("s")));
        }
        assertTrue(Files.notExists(home.resolve("s")));
    }

    private static String ping(SocketChannel client, Path socket) throws IOException {
        client.connect(UnixDomainSocketAddress.of(socket));
        client.write(ByteBuffer.wrap("PING\r\n".getBytes(StandardCharsets.US_ASCII)));
        var reply = ByteBuffer.allocate(7);
        while (reply.hasRemaining() && client.read(reply) >= 0) {
            Thread.onSpinWait();
        }
        return new String(reply.array(), StandardCharsets.US_ASCII);
    }

    /// A command with more arguments would block its event loop for seconds, and it cannot be moved to a worker thread.
    @Test
    void commandsWithoutKeysHaveALimitedNumberOfArguments() throws IOException {
        try (var peer = new RespClient(TestServers.nodePort())) {
            var error = "-ERR too many arguments for 'command|docs': 20000 at most";
            var many = "COMMAND DOCS" + " get".repeat(20_000);
            assertEquals(error, peer.ask(many));
            peer.ask("MULTI");
            assertEquals(error, peer.ask(many));
            assertTrue(peer.ask("EXEC").startsWith("-EXECABORT"));
        }
    }
}
