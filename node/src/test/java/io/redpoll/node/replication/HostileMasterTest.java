package io.redpoll.node.replication;

import static io.redpoll.node.replication.FakeMaster.command;
import static io.redpoll.node.replication.FakeMaster.frame;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.node.replication.psync.FakeRedis;
import io.redpoll.proto.rpc.EpochStart;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.Welcome;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A replica hangs up on a master that sends nonsense, and can still start from its files.
@Rotates
class HostileMasterTest {
    private static final long START = 1000;

    @TempDir
    Path directory;

    private final List<IOException> fatalErrors = new CopyOnWriteArrayList<>();

    private Node start() throws IOException {
        return TestServers.start(
                Disk.system(), directory, fatalErrors::add, "--appendonly", "yes", "--maxmemory", "100mb");
    }

    private static FakeMaster.Stream follow(FakeMaster master, RespClient client) throws Exception {
        client.ask("REPLICAOF 127.0.0.1 " + master.port);
        var stream = master.next();
        stream.welcome();
        stream.snapshot(command("SET", "k", "v"), false, true);
        Await.infoContains(client, "replication", "durable_offset:" + START);
        return stream;
    }

    private void assertRestarts() throws IOException {
        assertEquals(List.of(), fatalErrors);
        try (var node = start();
                var client = new RespClient(node.port())) {
            assertEquals("$v", client.ask("GET k"));
        }
    }

    static List<ByteString> badRecords() {
        var set = command("SET", "k", "other");
        return List.of(
                frame("SET k inline\r\n"),
                frame(command("UNKNOWN")),
                frame(command("WATCH", "k")),
                frame(set + set),
                withByte(frame(set), 6, 200),
                withByte(frame(command("SELECT", "200") + set), 7, Frame.FLAG_TRANSACTION),
                withByte(frame(command("SELECT", "999")), 7, Frame.FLAG_TRANSACTION),
                withByte(frame("\7\1\0\0\0\0\0\0" + "x".repeat(2000)), 7, Frame.FLAG_EPOCH_START));
    }

    private static ByteString withByte(ByteString frame, int index, int value) {
        var bytes = frame.toByteArray();
        bytes[index] = (byte) value;
        return ByteString.copyFrom(bytes);
    }

    @ParameterizedTest
    @MethodSource("badRecords")
    void invalidRecordIsNotWrittenToTheAof(ByteString record) throws Exception {
        try (var master = new FakeMaster();
                var node = start();
                var client = new RespClient(node.port())) {
            follow(master, client).frames(START, record, false);
            Await.until(
                    "it is handled",
                    () -> client.infoNumber("master_repl_offset") > START
                            || client.ask("INFO replication").contains("link_status:down"));
        }
        assertRestarts();
    }

    @Test
    void blockingCommandDoesNotWait() throws Exception {
        try (var master = new FakeMaster();
                var node = start();
                var client = new RespClient(node.port())) {
            follow(master, client).frames(START, frame(command("BLPOP", "list", "0")), false);
            Await.until("it is appended", () -> client.infoNumber("master_repl_offset") > START);
        }
        assertRestarts();
    }

    static List<String> badSnapshots() {
        var library = command("FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)");
        return List.of(command("UNKNOWN"), library + library);
    }

    @ParameterizedTest
    @MethodSource("badSnapshots")
    void replicaRestoresItsDeletedDataAfterAnInvalidSnapshot(String commands) throws Exception {
        try (var master = new FakeMaster();
                var node = start();
                var client = new RespClient(node.port())) {
            client.ask("SET k v");
            client.ask("REPLICAOF 127.0.0.1 " + master.port);
            var stream = master.next();
            send(stream, Welcome.newBuilder().setFull(true).setMemoryBytes(1L << 40));
            stream.snapshot(command("SET", "new", "v") + commands, false, true);
            master.next();
            assertEquals("[$v, $nil]", client.ask("MGET k new"));
        }
        assertRestarts();
    }

    static List<List<Welcome.Builder>> badGreetings() {
        var longName = EpochStart.newBuilder().setEpoch(1).setCoordinator("x".repeat(2000));
        return List.of(
                List.of(Welcome.newBuilder().setStartOffset(-8)),
                List.of(Welcome.newBuilder().addHistory(longName)),
                List.of(Welcome.newBuilder(), Welcome.newBuilder()));
    }

    @ParameterizedTest
    @MethodSource("badGreetings")
    void invalidHandshakeIsRefused(List<Welcome.Builder> greetings) throws Exception {
        try (var master = new FakeMaster();
                var node = start();
                var client = new RespClient(node.port())) {
            client.ask("REPLICAOF 127.0.0.1 " + master.port);
            var stream = master.next();
            greetings.forEach(welcome -> send(stream, welcome.setFull(true)));
            Await.infoContains(client, "replication", "invalid greeting");
        }
    }

    private static void send(FakeMaster.Stream stream, Welcome.Builder welcome) {
        stream.down().onNext(MasterMessage.newBuilder().setWelcome(welcome).build());
    }

    @Test
    void messagesDoNotFillASmallHeap() throws Exception {
        try (var master = new FakeMaster();
                var node = NodeProcess.limitedTo(256, directory, "--replicaof", "127.0.0.1 " + master.port);
                var client = new RespClient(node.port)) {
            var empty = Collections.nCopies(3_000_000, EpochStart.getDefaultInstance());
            send(master.next(), Welcome.newBuilder().addAllHistory(empty));
            Await.infoContains(client, "replication", "too large for the heap");

            var stream = master.next();
            stream.welcome();
            stream.snapshot("*100000000\r\n", true, false);
            Await.until("the command is refused", () -> node.log().contains("invalid multibulk length"));
        }
    }

    @Test
    void replicaThatLostItsDataKeepsItsRdbFile() throws Exception {
        try (var master = new FakeMaster();
                var node = new NodeProcess(directory, "--maxmemory", "100mb", "--save", "3600 1");
                var client = new RespClient(node.port)) {
            client.ask("SET k v");
            client.ask("SAVE");
            client.ask("REPLICAOF 127.0.0.1 " + master.port);
            var stream = master.next();
            send(stream, Welcome.newBuilder().setFull(true).setMemoryBytes(1L << 40));
            stream.snapshot(command("UNKNOWN"), false, true);
            master.next();
            node.signal("TERM");
            Await.until("the node ends", () -> node.awaitEnd(0));
        }
        assertRestarts();
    }

    @Test
    void dataThatExceedsMemoryOnlyClosesTheMasterLink() throws Exception {
        var huge = command("SETRANGE", "huge", "400000000", "x");
        try (var master = new FakeMaster();
                var redis = new FakeRedis();
                var node = NodeProcess.limitedTo(256, directory, "--appendonly", "yes");
                var client = new RespClient(node.port)) {
            follow(master, client).frames(START, frame(huge), false);
            var stream = master.next();
            assertEquals(START, client.infoNumber("master_repl_offset"));
            assertEquals("[$v, $nil]", client.ask("MGET k huge"));
            assertFalse(node.log().contains("rolled back"), node.log());

            stream.welcome();
            stream.snapshot(huge, false, true);
            Await.until("both are refused", () -> node.log().split("does not fit", -1).length > 2);

            client.ask("REPLICAOF 127.0.0.1 " + redis.port());
            var link = redis.nextLink().sendEmptyFile();
            var writes = new StringBuilder();
            for (int i = 0; i < 800; i++) {
                writes.append(command("SETRANGE", "k" + i, "500000", "x"));
            }
            link.send(writes.toString());
            assertEquals("?", redis.nextLink().id());
            assertTrue(node.peakMib() < 256, node.log());
        }
    }

    @Test
    void largeResultOfAReplicatedScriptIsDiscarded() throws Exception {
        var script = "local s, t = string.rep('x', 1e6), {} for i = 1, 500 do t[i] = s end return t";
        try (var redis = new FakeRedis();
                var node = NodeProcess.limitedTo(256, directory, "--replicaof", "127.0.0.1 " + redis.port());
                var client = new RespClient(node.port)) {
            redis.nextLink().sendEmptyFile().send(command("EVAL", script, "0") + command("SET", "k", "v"));

            Await.until("the next write is applied", () -> client.ask("GET k").equals("$v"));
            assertTrue(node.peakMib() < 256, node.log());
        }
    }

    static List<String> streamsThatNeedLittleMemoryInRedis() {
        return List.of(
                command("SETRANGE", "wa", "1000000", "x")
                        + command("RPUSH", "l", "a").repeat(1_000)
                        + command("SORT", "l", "BY", "w*", "ALPHA", "LIMIT", "0", "1", "STORE", "d"),
                command("RPUSH", "l", "x".repeat(1_000_000))
                        + command("MULTI")
                        + command("SORT", "l", "ALPHA", "STORE", "d").repeat(300)
                        + command("EXEC"),
                command("RPUSH", "l", "x".repeat(1_000_000))
                        + command("MULTI")
                        + command("SORT", "l", "ALPHA", "STORE", "d").repeat(140)
                        + IntStream.range(0, 400)
                                .mapToObj(i -> command("SETRANGE", "k" + i, "500000", "x"))
                                .collect(Collectors.joining())
                        + command("EXEC"),
                command("SADD", "s", "x".repeat(1_000_000))
                        + command("EVAL", "redis.call('SRANDMEMBER', 's', -2000)", "0"),
                command("MULTI") + command("INCR", "a").repeat(800_000),
                command("MULTI") + command("SET", "a", "x".repeat(1_000_000)).repeat(150) + command("EXEC"));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("streamsThatNeedLittleMemoryInRedis")
    void redisCommandsThatExceedMemoryOnlyCloseTheMasterLink(String commands) throws Exception {
        try (var redis = new FakeRedis();
                var node = NodeProcess.limitedTo(512, directory, "--replicaof", "127.0.0.1 " + redis.port())) {
            try {
                redis.nextLink().sendEmptyFile().send(commands);
            } catch (SocketException expected) {
                // The node need not read the rest.
            }

            assertEquals("?", redis.nextLink().id());
            assertTrue(node.peakMib() < 512, node.log());
        }
    }

    static List<String> recordsThatTheNextStartCouldNotLoad() {
        return List.of(
                command("FUNCTION", "LOAD", "#!lua name=a\nerror('only on the replica')")
                        + command("SETRANGE", "huge", "400000000", "x"),
                command("RESTORE", "stream", "0", streamWithOneEntry(300_000)) + command("SET", "k", "other"));
    }

    /// A DUMP payload. All names and values of the entry's fields are 1.
    private static String streamWithOneEntry(int fields) {
        var ones = "\1\1".repeat(fields);
        var entries = "\1\1\0\1" + "\363" + littleEndian(fields) + "\5" + ones + "\0\1" + "\2\1\0\1\0\1" + ones + "\363"
                + littleEndian(fields + 3) + "\5\377";
        var listpack = littleEndian(entries.length() + 6) + "\377\377" + entries;
        var length = "\200" + littleEndian(Integer.reverseBytes(listpack.length()));
        return "\17\1\20" + "\0\0\0\0\0\0\0\1".repeat(2) + length + listpack + "\1\1\1\0" + "\11" + "\0".repeat(9);
    }

    private static String littleEndian(int number) {
        var bytes = ByteBuffer.allocate(Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(number);
        return new String(bytes.array(), StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("recordsThatTheNextStartCouldNotLoad")
    void invalidRecordIsNotWrittenToTheAofUnderAMemoryLimit(String commands) throws Exception {
        try (var master = new FakeMaster();
                var node = NodeProcess.limitedTo(256, directory, "--appendonly", "yes");
                var client = new RespClient(node.port)) {
            follow(master, client).frames(START, withByte(frame(commands), 7, Frame.FLAG_TRANSACTION), false);
            master.next();

            assertEquals(START, client.infoNumber("master_repl_offset"));
            assertFalse(node.log().contains("payload"), node.log());
        }
    }

    @Test
    void librariesLeaveHeapForTheCommandsOfTheMaster() throws Exception {
        var commands = new StringBuilder();
        for (int i = 0; i < 20; i++) {
            commands.append(command("FUNCTION", "LOAD", """
                    #!lua name=a%d
                    local s, t = 'x', {} for i = 1, 16 do s = s .. s end for i = 1, 32 do t[i] = s .. i end
                    redis.register_function('a%<d', function() return #t end)""".formatted(i)));
        }
        commands.append(command(("DEL" + " k".repeat(200_000)).split(" ", -1))).append(command("SET", "done", "1"));

        try (var redis = new FakeRedis();
                var node = NodeProcess.limitedTo(256, directory, "--replicaof", "127.0.0.1 " + redis.port());
                var client = new RespClient(node.port)) {
            redis.nextLink().sendEmptyFile().send(commands.toString());

            Await.until("all is applied", () -> client.ask("GET done").equals("$1"));
            assertTrue(node.log().contains("the libraries take too much memory"), node.log());
        }
    }

    @Test
    void replicaWaitsBetweenProtocolSwitches() throws IOException {
        try (var redis = new FakeRedis();
                var node = start();
                var client = new RespClient(node.port())) {
            redis.claimToBeANode();
            client.ask("REPLICAOF 127.0.0.1 " + redis.port());

            Await.until(
                    "it changes to gRPC four times", () -> redis.switchTimesNs().size() >= 4);

            var timesNs = redis.switchTimesNs();
            assertTrue(timesNs.get(3) - timesNs.get(0) >= TimeUnit.SECONDS.toNanos(1), timesNs.toString());
        }
    }
}
