package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The writes that a master accepts in a small container also fit on its replica, and at a restart.
@Needs(PROCESS)
@Rotates
class LimitedReplayTest {
    private static final int LIMIT_MIB = 256;
    private static final String TOO_LARGE_WRITE = "*4\r\n$8\r\nSETRANGE\r\n$1\r\nk\r\n$9\r\n300000000\r\n$1\r\nx\r\n";

    @TempDir
    Path directory;

    @Test
    void replicaAppliesScriptsWithManyArgumentsOrLargeReplies(@TempDir Path other) throws IOException {
        try (var master = startMaster();
                var replica = NodeProcess.limitedTo(LIMIT_MIB, other, "--replicaof", "127.0.0.1 " + master.port);
                var writer = new RespClient(master.port);
                var reader = new RespClient(replica.port)) {
            Await.infoContains(reader, "replication", "master_link_status:up");
            writer.ask("EVAL \"local t = {} for i = 1, 1000 do t[i] = '' end"
                    + " for i = 1, 2200 do redis.call('MSET', unpack(t)) redis.call('INCR', 'n') end\" 0");
            writer.ask("EVAL \"redis.call('RPUSH', 'l', string.rep('x', 5e5))"
                    + " for i = 1, 500 do redis.call('RPOPLPUSH', 'l', 'l') redis.call('INCR', 'n') end\" 0");

            Await.until("the replica has all writes", () -> reader.ask("GET n").contains("2700"));
            assertEquals(":1", reader.ask("LLEN l"));
            assertTrue(replica.peakMib() < LIMIT_MIB);
        }
    }

    @Test
    void nodeRestartsAfterManyCommandsWithManyArguments() throws IOException {
        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            for (int i = 0; i < 14; i++) {
                client.ask("RPUSH " + (i % 2 == 0 ? "a" : "b") + " 1".repeat(150_000));
            }
        }
        assertAfterRestart(":1050000", "LLEN b");
    }

    @ParameterizedTest
    @CsvSource({
        "SPOP s 20001, SCARD s, :4999",
        "SORT s STORE d, LLEN d, :25000",
        "GEOSEARCHSTORE d g FROMLONLAT 1 1 BYRADIUS 1 km, ZCARD d, :25000"
    })
    void largeResultIsJournalledAsSeveralCommands(String write, String read, String expected) throws IOException {
        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            client.ask("EVAL \"for i = 1, 25000 do redis.call('SADD', 's', i)"
                    + " redis.call('GEOADD', 'g', 1, 1, i) end\" 0");
            client.send(write);
            client.skipReply();
        }
        try (var lines = Files.lines(directory.resolve("appendonlydir/appendonly.aof.1.incr.aof"))) {
            assertTrue(lines.noneMatch(line -> line.startsWith("*") && Integer.parseInt(line.substring(1)) > 20_000));
        }
        assertAfterRestart(expected, read);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 500, 3_000, 8_000})
    void hyperLogLogsReplayToTheSameBytesWithAnotherLimit(int sparseBytesMax) throws IOException {
        var digest = "EVAL \"local s = '' for _, k in ipairs(redis.call('SORT', 'keys', 'ALPHA')) do"
                + " s = redis.sha1hex(s .. redis.call('GET', k)) end return s\" 0";
        String expected;
        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            client.ask("CONFIG SET hll-sparse-max-bytes " + sparseBytesMax);
            client.ask("EVAL \"for i = 1, 8000 do redis.call('PFADD', 'h', i) if i % 100 == 0 then"
                    + " redis.call('COPY', 'h', 'c' .. i) redis.call('PFMERGE', 'm' .. i, 'h')"
                    + " redis.call('SADD', 'keys', 'c' .. i, 'm' .. i) end end\" 0");
            assertEquals(":160", client.ask("SCARD keys"));
            expected = client.ask(digest);
        }

        try (var master = new NodeProcess(directory, "--appendonly", "yes", "--hll-sparse-max-bytes", "1000");
                var client = new RespClient(master.port)) {
            assertEquals(expected, client.ask(digest));
        }
    }

    /// The first process has no limit, so that the test need not wait for its defragmentation.
    @Test
    void replayDefragmentsUnderAMemoryLimit() throws IOException {
        try (var master = new NodeProcess(directory, "--appendonly", "yes", "--appendfsync", "always");
                var client = new RespClient(master.port)) {
            for (int bytes = 2_000; bytes < 14_000; bytes += bytes / 4) {
                client.ask("EVAL \"local s = ARGV[1] for i = 1, 3e7 / s do redis.call('SETRANGE', s .. i, s, 'x') end"
                        + " for i = 1, 3e7 / s do if i % 16 > 0 then redis.call('DEL', s .. i) end end\" 0 " + bytes);
            }
        }
        assertAfterRestart(":2001", "STRLEN 200016");
    }

    @Test
    void replayDefragmentsWithoutAnyLimit() throws IOException {
        writeFile(IntStream.iterate(30_000, bytes -> bytes < 120_000, bytes -> bytes + bytes / 4)
                .mapToObj(bytes -> fragmenting(150_000_000, bytes))
                .flatMap(commands -> commands));

        try (var node = new NodeProcess(directory, "--appendonly", "yes")) {
            assertTrue(node.peakMib() < 900, node.peakMib() + " MiB");
        }
    }

    /// Each cycle leaves five nearly empty regions, which defragmentation can free by a walk over all members.
    @Test
    void replayDoesNotDefragmentAfterEveryFewCommands() throws IOException {
        int members = 100_000;
        int copies = 34;
        int cycles = 1_000;
        var commands = Stream.<String>builder();
        IntStream.range(0, members).forEach(i -> commands.add("SADD s m" + i));
        IntStream.range(0, copies).forEach(i -> commands.add("COPY s " + i));
        for (int bytes = 18 << 10; bytes < 128 << 10; bytes += bytes / 12) {
            commands.add("SETRANGE " + bytes + " " + bytes + " x"); // leaves a gap that stays
        }
        int[] sizes = {10 << 10, 11 << 10, 12 << 10, 13 << 10, 14 << 10};
        for (int bytes : sizes) {
            IntStream.range(2, (2 << 20) / bytes)
                    .forEach(i -> commands.add("SETRANGE " + bytes + ":" + i + " " + (bytes - 100) + " x"));
        }
        for (int cycle = 0; cycle < cycles; cycle++) {
            for (int bytes : sizes) {
                Stream.of("a", "b", "c").forEach(key -> commands.add("SETRANGE " + key + " " + (bytes - 300) + " x"));
                commands.add("DEL c a b");
            }
        }
        writeFile(commands.build());

        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            long walks = client.infoNumber("active_defrag_misses") / members / copies;
            assertTrue(walks < cycles / 10, walks + " walks");
        }
    }

    /// For each size, the last blocks that are freed stay in a cache of the replay, and belong to different regions.
    @Test
    void replayDoesNotSwapBecauseOfItsCachedBlocks() throws IOException {
        var commands = Stream.<String>builder();
        for (int bytes = 4_500; bytes < 128_000; bytes += bytes / 12) {
            int keysPerRegion = (2 << 20) / bytes;
            int keys = 6 * keysPerRegion;
            for (int key = 0; key < keys; key++) {
                commands.add("SETRANGE " + key + " " + bytes + " x");
            }
            for (int key = 0; key < keys; key++) {
                commands.add("DEL " + (key % 6 * keysPerRegion + key / 6));
            }
        }
        writeFile(commands.build());

        try (var master = startMaster()) {
            assertFalse(master.log().contains("does not fit"), master.log());
        }
    }

    /// Nearly empty spans count towards the point at which a load swaps, although most of their pages are not resident.
    @Test
    void replayDefragmentsInsteadOfSwappingFragmentedMemory() throws IOException {
        var nearlyEmptySpans = IntStream.iterate(4_500, bytes -> bytes < 128_000, bytes -> bytes + bytes / 12)
                .mapToObj(bytes -> "SETRANGE " + bytes + " " + bytes + " x");
        var gaps = IntStream.iterate(500, bytes -> bytes < 4_000, bytes -> bytes + bytes / 6)
                .boxed()
                .flatMap(bytes -> fragmenting(10_000_000, bytes));
        writeFile(Stream.of(Stream.of("SETRANGE large 20000000 x"), nearlyEmptySpans, Stream.of("DEL large"), gaps)
                .flatMap(commands -> commands));

        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            long swappedBytes = client.infoNumber("allocator_swapped");
            assertTrue(swappedBytes < 80_000_000, swappedBytes + " bytes");
        }
    }

    /// Writes values of one size, and deletes most of them.
    private static Stream<String> fragmenting(int totalBytes, int bytes) {
        int count = totalBytes / bytes;
        return Stream.concat(
                IntStream.range(0, count).mapToObj(i -> "SETRANGE " + bytes + ":" + i + " " + bytes + " x"),
                IntStream.range(0, count).filter(i -> i % 8 > 0).mapToObj(i -> "DEL " + bytes + ":" + i));
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    void nodeRestartsAfterAnEncodingLimitIsLoweredAgain(String appendOnly) throws IOException {
        try (var master = NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", appendOnly);
                var client = new RespClient(master.port)) {
            client.ask("CONFIG SET stream-node-max-bytes 0 appendfsync always");
            client.ask("EVAL \"for i = 1, 100 do redis.call('XADD', 's', i, string.rep('f', 3e4), 1) end"
                    + " for i = 1, 100 do redis.call('COPY', 's', i) end\" 0");
            assertEquals("+OK", client.ask("SAVE"));
        }

        try (var master = NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", appendOnly);
                var client = new RespClient(master.port)) {
            assertEquals(":101", client.ask("DBSIZE"));
            assertTrue(master.peakMib() < LIMIT_MIB);
        }
    }

    @Test
    void reloadThatDoesNotFitKeepsTheData() throws IOException {
        try (var master = NodeProcess.limitedTo(LIMIT_MIB, directory, "--enable-debug-command", "yes");
                var client = new RespClient(master.port)) {
            client.ask("CONFIG SET stream-node-max-bytes 0");
            client.ask("EVAL \"for i = 1, 50 do redis.call('XADD', 's', i, string.rep('f', 132000), 1) end"
                    + " for i = 1, 100 do redis.call('COPY', 's', i) end\" 0");
            client.ask("CONFIG SET stream-node-max-bytes 4096");

            assertEquals("-ERR Error trying to load the RDB dump", client.ask("DEBUG RELOAD"));
            assertEquals(":101", client.ask("DBSIZE"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SORT", "EVAL redis.pcall('SORT',unpack(ARGV)) 0"})
    void sortThatDoesNotFitIsNotSkipped(String sort) throws IOException {
        writeFile(Stream.of("SETRANGE ka 999999 x", "RPUSH l" + " a".repeat(400), sort + " l BY k* ALPHA STORE d"));

        var failure = assertThrows(IOException.class, () -> startMaster().close());

        assertTrue(failure.toString().contains("does not fit into the memory limit"), failure.toString());
    }

    @Test
    void xreadgroupIsRefusedFarAboveMaxmemory() throws IOException {
        writeFile(Stream.of(
                "XADD s 1 f v", "XGROUP CREATE s g 0", "XGROUP CREATECONSUMER s g c", "SETRANGE k 88000000 x"));

        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            assertTrue(client.ask("XREADGROUP GROUP g c STREAMS s >").startsWith("-OOM"));
            assertEquals(":1", client.ask("DEL k"));
            Await.until(
                    "it is read",
                    () -> client.ask("XREADGROUP GROUP g c STREAMS s >").contains("1-0"));
        }
    }

    @Test
    void startReportsAScriptReplyThatDoesNotFitInMemory() throws IOException {
        writeFile(Stream.of("SADD s " + "x".repeat(1_000_000), "EVAL redis.pcall('SRANDMEMBER','s',-500) 0"));

        var error = assertThrows(IOException.class, () -> startMaster().close());

        assertTrue(error.toString().contains("memory limit of the process: raise it"), error.toString());
    }

    private void writeFile(Stream<String> commands) throws IOException {
        Files.writeString(
                directory.resolve("appendonly.aof"),
                commands.map(line -> AcknowledgedWrites.resp(line.split(" ", -1)))
                        .collect(Collectors.joining()));
    }

    @Test
    void tablesOfManyDatabasesAreSwappedAfterTheData() throws IOException {
        writeFile(Stream.concat(
                IntStream.range(0, 200).mapToObj(key -> "SETRANGE large" + key + " 1000000 x"), fillDatabases(400)));

        try (var master = NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", "yes", "--databases", "400");
                var client = new RespClient(master.port)) {
            client.ask("SELECT 399");
            assertEquals(":64", client.ask("DBSIZE"));
            assertTrue(master.peakMib() < LIMIT_MIB);
        }
    }

    @Test
    void tablesOfManyDatabasesStaySwappedAfterSwapdb() throws IOException {
        writeFile(fillDatabases(700));

        try (var master = NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", "yes", "--databases", "700");
                var client = new RespClient(master.port)) {
            for (int db = 0; db < 700; db += 2) {
                assertEquals("+OK", client.ask("SWAPDB " + db + " " + (db + 1)));
            }

            assertEquals(":64", client.ask("DBSIZE"));
            long residentMib = master.statusMib("RssAnon");
            assertTrue(residentMib < LIMIT_MIB, residentMib + " MiB");
        }
    }

    /// Commands whose keys touch most pages of the tables of all databases but the first.
    private static Stream<String> fillDatabases(int count) {
        var keys = IntStream.range(0, 64)
                .mapToObj(key -> "SET " + key + " v EX 9999")
                .toList();
        return IntStream.range(1, count).boxed().flatMap(db -> Stream.concat(Stream.of("SELECT " + db), keys.stream()));
    }

    @Test
    void replayDoesNotRepeatLongNamesForEachClaimedEntry() throws IOException {
        var ids = IntStream.rangeClosed(1, 1_000).mapToObj(Integer::toString).toList();
        var consumer = "c".repeat(300_000);

        writeFile(Stream.concat(
                ids.stream().map(id -> "XADD s " + id + " f v"),
                Stream.of("XGROUP CREATE s g 0", "XCLAIM s g " + consumer + " 0 " + String.join(" ", ids) + " FORCE")));

        assertAfterRestart(":1", "XACK s g 1000");
    }

    @Test
    void largeValuesOfAnRdbFileAreLoadedOneAtATime() throws IOException {
        try (var master = new NodeProcess(directory);
                var client = new RespClient(master.port)) {
            for (int i = 0; i < 4; i++) {
                client.ask("SETRANGE " + i + " 100000000 x");
            }
            assertEquals("+OK", client.ask("SAVE"));
        }

        assertAfterRestart(":4", "DBSIZE");
    }

    @Test
    void librariesAreReadAndLoadedOneAtATime() throws IOException {
        try (var master = new NodeProcess(directory);
                var client = new RespClient(master.port)) {
            assertEquals("$first", client.ask(loadCommand("first", needing(28))));
            for (int i = 0; i < 20; i++) {
                assertEquals("$f" + i, client.ask(loadCommand("f" + i, "--" + "x".repeat(1_000_000))));
            }
            assertEquals("+OK", client.ask("SAVE"));
        }

        assertAfterRestart(":1", "FCALL first 0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"no", "yes"})
    void libraryThatDoesNotFitInMemoryKeepsItsSource(String appendonly) throws IOException {
        try (var master = new NodeProcess(directory, "--appendonly", appendonly, "--appendfsync", "always");
                var client = new RespClient(master.port)) {
            assertEquals("$large", client.ask(loadCommand("large", needing(45))));
            assertEquals("+OK", client.ask("SAVE"));
        }

        try (var master = NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", appendonly);
                var client = new RespClient(master.port)) {
            assertEquals("-ERR Function not found", client.ask("FCALL large 0"));
            assertTrue(master.log().contains("Its text is kept"), master.log());
            var sameFunction = loadCommand("large", "").replace("name=large", "name=other");
            assertTrue(client.ask(sameFunction).startsWith("-ERR library large had no room"));
            assertEquals("+OK", client.ask("SAVE"));
        }

        try (var master = new NodeProcess(directory);
                var client = new RespClient(master.port)) {
            assertEquals(":1", client.ask("FCALL large 0"));
        }
    }

    @Test
    void expiredKeyStaysIfTheJournalHasNoRoomForItsName() throws IOException {
        int nameBytes = 50_000_000;
        Files.writeString(
                directory.resolve("appendonly.aof"),
                "*5\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$1\r\nv\r\n$4\r\nPXAT\r\n$1\r\n1\r\n"
                        .formatted(nameBytes, "k".repeat(nameBytes)));

        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            assertEquals("$nil", client.ask("RANDOMKEY"));
            assertEquals("+OK", client.ask("SET other 1 PX 1"));
            Await.until("the other key has expired", () -> client.infoNumber("expired_keys") > 0);

            assertEquals(":1", client.ask("DBSIZE"));
            assertTrue(master.peakMib() < LIMIT_MIB);
        }
    }

    @Test
    void replayLoadsMoreLibrariesThanAReplicaAccepts() throws IOException {
        try (var master = new NodeProcess(directory, "--appendonly", "yes", "--appendfsync", "always");
                var client = new RespClient(master.port)) {
            var comment = "--" + "x".repeat(950_000);
            for (int i = 0; i < 19; i++) {
                assertEquals("$f" + i, client.ask(loadCommand("f" + i, comment)));
            }
        }

        assertAfterRestart(":1", "FCALL f18 0");
    }

    @Test
    void librariesOfAFileLeaveRoomInTheHeap() throws IOException {
        var file = new StringBuilder();
        for (int i = 0; i < 70; i++) {
            var text = "#!lua name=f%d\n--%s\nredis.register_function('f%1$d', function() return 1 end)"
                    .formatted(i, "x".repeat(i < 69 ? 900_000 : 5_000_000));
            file.append("*3\r\n$8\r\nFUNCTION\r\n$4\r\nLOAD\r\n$%d\r\n%s\r\n".formatted(text.length(), text));
        }
        Files.writeString(directory.resolve("appendonly.aof"), file);

        assertAfterRestart(":1", "FCALL f0 0");
    }

    private static String loadCommand(String name, String code) {
        return "FUNCTION LOAD \"#!lua name=%s\\n%s\\nredis.register_function('%1$s', function() return 1 end)\""
                .formatted(name, code);
    }

    /// Code that needs this much memory while it runs.
    private static String needing(int mib) {
        return "local s, t = 'x', {} for i = 1, 18 do s = s .. s end for i = 1, %d do t[i] = s .. i end"
                .formatted(4 * mib);
    }

    @Test
    void scriptLeavesRoomForTheJournalsCopyOfItsRecord() throws IOException {
        try (var master = NodeProcess.limitedTo(512, directory, "--appendonly", "yes");
                var client = new RespClient(master.port)) {
            var reply = client.ask("EVAL \"local s = ('x'):rep(65536) for i = 1, 1440 do redis.call('SET', 'k', s) end"
                    + " for i = 1, 1000 do redis.call('SETRANGE', i, 500000, 'x') end\" 0");

            assertTrue(reply.startsWith("-OOM"), reply);
            assertTrue(master.peakMib() < 512);
        }
    }

    @Test
    void dataThatDoesNotFitIsSwappedUntilItIsDeleted() throws IOException {
        Files.writeString(directory.resolve("appendonly.aof"), TOO_LARGE_WRITE);

        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            assertEquals("$x", client.ask("GETRANGE k -1 -1"));
            assertTrue(master.log().contains("The rest is kept in temporary files"), master.log());
            assertTrue(master.peakMib() < LIMIT_MIB);
            assertTrue(client.ask("SET small v").startsWith("-OOM"));

            assertEquals(":1", client.ask("DEL k"));

            Await.infoContains(client, "memory", "allocator_swapped:0");
            assertEquals(":1000001", client.ask("SETRANGE k 1000000 x"));
        }
    }

    @Test
    void loadReservesMemoryForSpareStringCapacity() throws IOException {
        try (var master = new NodeProcess(directory, "--appendonly", "yes", "--appendfsync", "always");
                var client = new RespClient(master.port)) {
            for (int offset : new int[] {1_000_000, 1_048_600, 1_500_000}) {
                client.ask("EVAL \"for i = 1, 400 do redis.call('SETRANGE', i, ARGV[1], 'x') end\" 0 " + offset);
            }
        }
        try (var master = NodeProcess.limitedTo(2 * LIMIT_MIB, directory, "--appendonly", "yes");
                var client = new RespClient(master.port)) {
            assertEquals(":1500001", client.ask("STRLEN 400"));
            assertTrue(master.peakMib() < 2 * LIMIT_MIB, master.peakMib() + " MiB");
        }
    }

    @Test
    void replicaDoesNotCopyAValueToJournalIt(@TempDir Path other) throws IOException {
        try (var master = new NodeProcess(directory);
                var replica = NodeProcess.limitedTo(3 * LIMIT_MIB, other, "--replicaof", "127.0.0.1 " + master.port);
                var writer = new RespClient(master.port);
                var reader = new RespClient(replica.port)) {
            Await.infoContains(reader, "replication", "master_link_status:up");
            int bytes = 180 << 20;
            writer.sendRaw(("*5\r\n$3\r\nSET\r\n$1\r\nk\r\n$" + bytes + "\r\n").getBytes(US_ASCII));
            writer.sendRaw(new byte[bytes]);
            writer.sendRaw("\r\n$2\r\nEX\r\n$4\r\n1000\r\n".getBytes(US_ASCII));
            assertEquals("+OK", writer.read());

            Await.until(
                    "the replica has the value", () -> reader.ask("STRLEN k").equals(":" + bytes));
            assertTrue(replica.peakMib() < 4L * (bytes >> 20), replica.peakMib() + " MiB");
        }
    }

    @Test
    void startReportsDataThatFitsNeitherInMemoryNorInSwap(@TempDir(factory = InMemory.class) Path tmpfs)
            throws IOException {
        Files.writeString(tmpfs.resolve("appendonly.aof"), TOO_LARGE_WRITE);

        var error = assertThrows(
                IOException.class,
                () -> NodeProcess.limitedTo(LIMIT_MIB, tmpfs, "--appendonly", "yes")
                        .close());

        assertTrue(error.toString().contains("memory limit of the process: raise it"), error.toString());
    }

    static final class InMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context) throws IOException {
            return Files.createTempDirectory(Path.of("/dev/shm"), "junit");
        }
    }

    @Test
    void memoryLimitCapsTheNumberOfEventLoops() throws IOException {
        try (var master = NodeProcess.limitedTo(LIMIT_MIB, directory, "--io-threads", "64")) {
            assertTrue(master.log().contains("io-threads is 64, but the memory limit of the process allows only 4"));
        }
    }

    private NodeProcess startMaster() throws IOException {
        return NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", "yes", "--appendfsync", "always");
    }

    private void assertAfterRestart(String expected, String command) throws IOException {
        try (var master = startMaster();
                var client = new RespClient(master.port)) {
            assertEquals(expected, client.ask(command));
            assertTrue(master.peakMib() < LIMIT_MIB);
        }
    }

    /// With two lanes, the first value would be in a full batch, and the command that frees it in the next one.
    @Test
    void replayKeepsTheOrderOfWritesAndDeletions() throws IOException {
        try (var master = new NodeProcess(directory, "--appendonly", "yes", "--appendfsync", "always");
                var client = new RespClient(master.port)) {
            for (var key : List.of("a", "b")) {
                client.ask("SETRANGE " + key + " 120000000 x");
                client.ask("EVAL \"for i = 1, 2047 do redis.call('SETBIT', KEYS[1], i, 1) end\" 1 " + key);
                client.ask("SET " + key + " small");
            }
        }
        assertAfterRestart("$small", "GET b");
        try (var withoutContainer = new NodeProcess(directory, "--appendonly", "yes", "--maxmemory", "200mb")) {
            assertTrue(withoutContainer.peakMib() < LIMIT_MIB, withoutContainer.peakMib() + " MiB");
        }
    }

    /// A replay keeps no record of such a name.
    @Test
    void replayOfFlushslotDeletesAKeyWithAVeryLongName() throws IOException {
        writeFile(Stream.of("SET {k}" + "x".repeat(1_100_000) + " v", "CLUSTER FLUSHSLOT 7629", "SET other v"));

        try (var master = new NodeProcess(directory, "--appendonly", "yes", "--cluster-enabled", "yes");
                var client = new RespClient(master.port)) {
            assertEquals(":1", client.ask("DBSIZE"));
        }
    }

    @Test
    void flushslotNeedsMemoryForItsJournalRecord() throws IOException {
        try (var master =
                        NodeProcess.limitedTo(LIMIT_MIB, directory, "--appendonly", "yes", "--cluster-enabled", "yes");
                var client = new RespClient(master.port)) {
            assertEquals("+OK", client.ask("CLUSTER ADDSLOTSRANGE 0 16383"));
            Await.until("the slots are served", () -> client.ask("SET {k} v").equals("+OK"));
            for (int i = 0; i < 850; i++) {
                client.ask("SET {k}" + i + "x".repeat(60_000) + " v");
            }
            var size = client.ask("DBSIZE");

            var reply = client.ask("CLUSTER FLUSHSLOT 7629");

            assertTrue(reply.startsWith("-OOM"), reply);
            assertEquals(size, client.ask("DBSIZE"));
        }
    }
}
