package io.redpoll.node.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.config.ProtectedCommandAccess;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.family.ArrayCommands;
import io.redpoll.node.family.ArrayInsertCommands;
import io.redpoll.node.family.ArraySearchCommands;
import io.redpoll.node.family.BitFieldCommands;
import io.redpoll.node.family.BitmapCommands;
import io.redpoll.node.family.BloomFilterCommands;
import io.redpoll.node.family.BoundedCounterCommands;
import io.redpoll.node.family.CompareCommands;
import io.redpoll.node.family.ConfigCommands;
import io.redpoll.node.family.ExpiryCommands;
import io.redpoll.node.family.GeoCommands;
import io.redpoll.node.family.GeoSearchCommands;
import io.redpoll.node.family.HashCommands;
import io.redpoll.node.family.HashExpiryCommands;
import io.redpoll.node.family.HyperLogLogCommands;
import io.redpoll.node.family.KeyCommands;
import io.redpoll.node.family.ListCommands;
import io.redpoll.node.family.ObjectCommands;
import io.redpoll.node.family.ScanCommands;
import io.redpoll.node.family.SetAlgebraCommands;
import io.redpoll.node.family.SetCommands;
import io.redpoll.node.family.SortCommands;
import io.redpoll.node.family.SortedSetAlgebraCommands;
import io.redpoll.node.family.SortedSetCommands;
import io.redpoll.node.family.SortedSetPopCommands;
import io.redpoll.node.family.SortedSetRangeCommands;
import io.redpoll.node.family.StreamCommands;
import io.redpoll.node.family.StreamGroupCommands;
import io.redpoll.node.family.StreamInfoCommands;
import io.redpoll.node.family.StreamPendingCommands;
import io.redpoll.node.family.StreamReadCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.introspection.DebugCommands;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.persistence.DumpCommands;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.persistence.Reload;
import io.redpoll.node.persistence.RespSnapshotEncoder;
import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.Replay;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.server.SelectCommands;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Defragmenter;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.ReplyReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// A node for tests that compare its replies with those of a model. It runs commands on a keyspace and a journal,
/// without sockets, files or threads, and with a clock that the test controls.
///
/// [#close()] checks that its data can be restored from the journal, from a snapshot and from dumps, and that no memory
/// has leaked.
public final class ModelNode implements AutoCloseable {
    private static final Slab SLAB = new Slab(1L << 34);
    private static final Path NOWHERE = Path.of("nowhere");

    /// Number of commands that are shown after a failure.
    private static final int REMEMBERED = 40;

    /// Milliseconds since 1970.
    public long nowMs = 1_700_000_000_000L;

    /// The monotonic clock, for durations.
    public long elapsedNs;

    private final Slab slab;
    private final long usedBefore;
    private final KeyspaceConfig keyspaceConfig;
    private final Keyspace keyspace;
    private final Journal journal = new Journal(JournalConfig.defaults(NOWHERE));
    private final TestDispatch dispatch;
    private final Expirer expirer;
    private final Dispatcher dispatcher;
    private final Rewriter rewriter;
    private final Session session;
    private final RespWriter text = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
    private final RespReader reader = new RespReader(RespLimits.INTERNAL);
    private final Requests requests = new Requests();
    private final List<String> asked = new ArrayList<>();
    private long lastEnd = -1;

    /// @param directives configuration directives, as on a command line
    public ModelNode(String... directives) {
        this(SLAB, true, directives);
    }

    /// A node that does not share its allocator with those of other tests.
    public ModelNode(Slab slab) {
        this(slab, true);
    }

    private ModelNode(Slab slab, boolean isRecording, String... directives) {
        this.slab = slab;
        usedBefore = slab.exactUsedBytes();
        var config = config(directives);
        keyspaceConfig = KeyspaceDirectives.createLiveConfig(config);
        keyspace = new Keyspace(keyspaceConfig, slab, () -> nowMs);
        var state = new ServingState(false, "0".repeat(40));
        dispatch = new TestDispatch(state, keyspace, journal, slab, () -> nowMs);
        expirer = dispatch.newExpirer(() -> elapsedNs);
        var snapshots = new SnapshotStarter(keyspace, journal.file());
        var recovery = new Recovery(
                () -> "",
                JournalConfig.defaults(NOWHERE),
                () -> SnapshotConfig.of(config),
                Disk.system(),
                dispatch.state(),
                keyspace,
                journal,
                () -> nowMs,
                dispatch.appliers(),
                StoredLibraries.NONE,
                () -> keyspace,
                error -> {});
        rewriter = new Rewriter(
                () -> SnapshotConfig.of(config),
                keyspaceConfig::policy,
                "7.2.4",
                recovery,
                keyspace,
                snapshots,
                () -> nowMs,
                () -> elapsedNs);
        dispatch.commands(CommandTable.of(
                new StringCommands(() -> 512L << 20),
                new BoundedCounterCommands(),
                new CompareCommands(() -> 512L << 20),
                new BitmapCommands(() -> 512L << 20),
                new BitFieldCommands(() -> 512L << 20),
                new HyperLogLogCommands(),
                new HashCommands(),
                new HashExpiryCommands(),
                new ListCommands(),
                new SetCommands(),
                new SetAlgebraCommands(),
                new SortCommands(() -> false),
                new SortedSetCommands(),
                new SortedSetRangeCommands(),
                new SortedSetPopCommands(),
                new SortedSetAlgebraCommands(),
                new GeoCommands(),
                new GeoSearchCommands(),
                new StreamCommands(),
                new StreamReadCommands(),
                new StreamGroupCommands(),
                new StreamPendingCommands(),
                new StreamInfoCommands(),
                new ArrayCommands(() -> ArrayConfig.of(config)),
                new ArrayInsertCommands(() -> ArrayConfig.of(config)),
                new ArraySearchCommands(),
                new BloomFilterCommands(() -> BloomConfig.of(config)),
                new SelectCommands(keyspace, state),
                new KeyCommands(keyspace::databaseCount, () -> false),
                new ObjectCommands(() -> false),
                new ExpiryCommands(),
                new ScanCommands(),
                new TransactionCommands(),
                new DumpCommands(() -> RdbVersion.AUTO),
                new DebugCommands(
                        () -> ProtectedCommandAccess.YES,
                        keyspace,
                        dispatch.internalClients(),
                        dispatch.scriptsMayDebug(),
                        expirer,
                        new Reload(
                                dispatch.state(),
                                keyspace,
                                dispatch.appliers(),
                                recovery,
                                rewriter,
                                snapshots,
                                () -> NOWHERE)),
                new ConfigCommands(config, () -> {})));
        dispatcher = dispatch.dispatcher();
        session =
                new Session(1, DiscardingConnection.INSTANCE, new RespWriter(UnpooledByteBufAllocator.DEFAULT), nowMs);
        session.setAuthenticated(true);
        if (isRecording) {
            journal.startRecording();
        }
    }

    private static Config config(String... directives) {
        try {
            return NodeDirectives.read(List.of(directives));
        } catch (ConfigFileException e) {
            throw new IllegalArgumentException(e.fullReport(), e);
        }
    }

    /// Runs a command and returns its reply as [ReplyReader] shows it.
    ///
    /// @param words the arguments: each is a `byte[]`, or another object whose text is encoded with one byte per
    ///     character
    public String ask(Object... words) {
        remember(words);
        var reply = run(words);
        try (var in = new ByteBufInputStream(reply)) {
            return new ReplyReader(in, StandardCharsets.ISO_8859_1).readAsText();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            reply.release();
        }
    }

    private void remember(Object... words) {
        if (journal.end() == lastEnd && !asked.isEmpty()) {
            asked.removeLast();
        } else if (asked.size() == REMEMBERED) {
            asked.removeFirst();
        }
        lastEnd = journal.end();
        asked.add(Arrays.stream(words)
                .map(word -> word instanceof byte[] ? "(bytes)" : word.toString())
                .collect(Collectors.joining(" ")));
    }

    private ByteBuf run(Object... words) {
        text.truncate(0);
        text.array(words.length);
        for (var word : words) {
            text.bulk(bytes(word));
        }
        requests.clear();
        reader.forgetIncompleteRequest();
        reader.read(text.address(), text.address() + text.size(), requests, Integer.MAX_VALUE);
        dispatcher.run(session, requests);
        return Objects.requireNonNull(session.reply().takeBuffer(), "no reply");
    }

    private static byte[] bytes(Object word) {
        return word instanceof byte[] bytes ? bytes : word.toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    /// The reply of DUMP for an existing key.
    public byte[] dump(String key) {
        remember("DUMP", key);
        var reply = run("DUMP", key);
        try {
            var bytes = new byte[reply.readableBytes()];
            reply.readBytes(bytes);
            int begin = 0;
            while (bytes[begin] != '\n') {
                begin++;
            }
            return Arrays.copyOfRange(bytes, begin + 1, bytes.length - 2);
        } finally {
            reply.release();
        }
    }

    /// Runs a command and fails if its reply is not the expected one. The error shows the preceding commands.
    public void expect(String reply, Object... words) {
        assertEquals(reply, ask(words), this::story);
    }

    /// Like [#expect(String, Object...)] for elements in any order.
    public void expectUnordered(List<String> elements, Object... words) {
        assertEquals(sorted(elements), sorted(elements(ask(words))), this::story);
    }

    /// The elements of an array without nested arrays. Strings must not contain `, `.
    public static List<String> elements(String reply) {
        if (!reply.startsWith("[")) {
            throw new AssertionError("no array: " + reply);
        }
        return reply.equals("[]")
                ? List.of()
                : List.of(reply.substring(1, reply.length() - 1).split(", ", -1));
    }

    private static List<String> sorted(List<String> elements) {
        return elements.stream().sorted().toList();
    }

    /// The most recent commands that changed something, plus the very last command, one per line.
    public String story() {
        return String.join("\n", asked) + "\n";
    }

    /// The number of keys. Unlike DBSIZE, this evicts no keys if memory is short.
    long size() {
        return keyspace.keyCount(0);
    }

    /// Removes keys that have expired by now, and evicts keys if memory is short.
    public void sweep() {
        var access = keyspace.openAccess();
        access.setListener(expirer);
        expirer.sweepExpiredKeys(access);
        access.close();
    }

    private void expectSame(ModelNode other, String where) {
        other.nowMs = nowMs;
        assertEquals(content(other), other.content(this), () -> where + " after\n" + story());
        assertEquals(ask("DEBUG", "DIGEST"), other.ask("DEBUG", "DIGEST"), () -> where + " after\n" + story());
    }

    /// A node without data, which is not filled by commands.
    private static ModelNode empty() {
        return new ModelNode(SLAB, false);
    }

    private void replay() {
        try (var other = empty();
                var applier = other.dispatch.appliers().forJournal(other.keyspace);
                var records = Objects.requireNonNull(journal.openReader(0))) {
            while (records.pollFrames(1 << 20)) {
                long end = records.polledAddress() + records.polledBytes();
                for (long frame = records.polledAddress(); frame < end; frame += Frame.totalBytes(frame)) {
                    applier.applyRecord(Frame.db(frame), Frame.payloadAddress(frame), Frame.payloadLength(frame));
                }
            }
            expectSame(other, "the journal's replay");
        }
    }

    /// Replays the journal on several threads, in the same way as an append-only file at startup.
    private void replayInLanes() {
        try (var other = empty();
                var replay = new Replay(other.dispatch.appliers(), other.keyspace, (_, _) -> {});
                var records = Objects.requireNonNull(journal.openReader(0))) {
            while (records.pollFrames(1 << 20)) {
                long end = records.polledAddress() + records.polledBytes();
                for (long frame = records.polledAddress(); frame < end; frame += Frame.totalBytes(frame)) {
                    replay(frame, replay);
                }
                replay.awaitAllApplied();
            }
            expectSame(other, "the journal's replay in lanes");
        }
    }

    private void replay(long frame, Replay into) {
        requests.clear();
        reader.forgetIncompleteRequest();
        reader.read(
                Frame.payloadAddress(frame),
                Frame.payloadAddress(frame) + Frame.payloadLength(frame),
                requests,
                Integer.MAX_VALUE);
        int db = Frame.db(frame);
        for (int i = 0; i < requests.count(); i++) {
            var arguments = new Slice[requests.argumentCount(i)];
            for (int argument = 0; argument < arguments.length; argument++) {
                arguments[argument] =
                        new Slice().point(requests.argumentAddress(i, argument), requests.argumentLength(i, argument));
            }
            if (arguments[0].is("SELECT")) {
                db = (int) arguments[1].toLong();
            } else {
                into.apply(db, arguments, arguments.length);
            }
        }
    }

    private void load() {
        try (var other = fromSnapshot(() -> {})) {
            expectSame(other, "the snapshot");
        }
    }

    /// Loads a snapshot of this node into a new one, which the caller must close.
    ///
    /// @param writes runs after the snapshot has begun, before it has copied a key
    public ModelNode fromSnapshot(Runnable writes) {
        var snapshot = new RespSnapshotEncoder(NOWHERE, MemoryCeiling.PROCESS);
        var walk = keyspace.beginSnapshot(snapshot, () -> {});
        writes.run();
        walk.saveRemainingRecords();
        var other = empty();
        try (var applier = other.dispatch.appliers().forJournal(other.keyspace)) {
            for (var piece = snapshot.takePendingBytes(); piece != null; piece = snapshot.takePendingBytes()) {
                applier.applySnapshotCommands(piece.memoryAddress(), piece.readableBytes());
                piece.release();
            }
        }
        return other;
    }

    /// A defragmenter for this node's data. The caller runs its rounds.
    public Defragmenter defragmenter() {
        return new Defragmenter(keyspace, slab, keyspaceConfig, () -> {}, _ -> {});
    }

    private void restore() {
        try (var other = empty()) {
            other.nowMs = nowMs;
            for (var key : keys()) {
                var expires = ask("PEXPIRETIME", key);
                assertEquals(
                        "+OK",
                        other.ask(
                                "RESTORE", key, expires.equals(":-1") ? 0 : expires.substring(1), dump(key), "ABSTTL"),
                        () -> key + " after\n" + story());
            }
            expectSame(other, "what was dumped and restored");
        }
    }

    private List<String> keys() {
        return elements(ask("KEYS", "*")).stream().map(key -> key.substring(1)).toList();
    }

    /// All data that must be the same after a restart, including streams with their groups.
    ///
    /// @param other the node to compare with. If it has another dialect, the fields that depend on that are left
    ///     out
    private Map<String, String> content(ModelNode other) {
        var dialectFields = keyspaceConfig.dialect() == other.keyspaceConfig.dialect()
                ? "^$"
                : "\\$(lag|nacked-count|idmp-\\w+|[ip]ids-\\w+), [^,]+, ";
        var content = new Content();
        keyspace.locks().lockAll();
        try {
            keyspace.exportAllLocked(content, () -> {});
        } finally {
            keyspace.locks().unlockAll();
        }
        content.streams.forEach(key -> content.values.merge(
                key,
                ask("XINFO", "STREAM", key, "FULL", "COUNT", 0)
                        .replaceAll("\\$seen-time, :-?\\d+, ", "")
                        .replaceAll(dialectFields, "")
                        .replaceAll("\\$radix-tree-(keys|nodes), :\\d+, ", ""),
                String::concat));
        return content.values;
    }

    private static final class Content implements SnapshotSink {
        final Map<String, String> values = new TreeMap<>();
        final List<String> streams = new ArrayList<>();

        @Override
        public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            values.put(latin(key), latin(value) + until(expiresAtMs));
        }

        @Override
        public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            var shown = new ArrayList<String>();
            if (value.type() == Type.STREAM) {
                streams.add(latin(key));
            } else if (value.moduleType() == null) { // otherwise, only the digests are compared
                while (value.next()) {
                    shown.add(latin(value.elementName())
                            + (value.type() == Type.HASH
                                    ? "=" + latin(value.fieldValue()) + until(value.fieldExpiresAtMs())
                                    : "")
                            + (value.type() == Type.SORTED_SET ? "=" + value.score() : ""));
                }
            }
            var ordered = value.type() == Type.LIST || value.type() == Type.SORTED_SET ? shown : new TreeSet<>(shown);
            values.put(latin(key), value.type() + " " + ordered + until(expiresAtMs));
        }

        private static String latin(Slice bytes) {
            return new String(bytes.toBytes(Integer.MAX_VALUE), StandardCharsets.ISO_8859_1);
        }

        private static String until(long expiresAtMs) {
            return expiresAtMs == Strings.NO_EXPIRY ? "" : " until " + expiresAtMs;
        }
    }

    /// Checks that the data can be restored, and closes the node.
    @Override
    public void close() {
        if (!journal.isRecording()) {
            end();
            return;
        }
        try {
            sweep();
            replay();
            replayInLanes();
            load();
            restore();
        } finally {
            end();
        }
        assertEquals(usedBefore, SLAB.exactUsedBytes(), () -> "leaked after\n" + story());
    }

    private void end() {
        expirer.close();
        rewriter.close();
        journal.close();
        keyspace.close();
    }
}
