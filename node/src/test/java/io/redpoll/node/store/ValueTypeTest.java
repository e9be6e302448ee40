package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.node.dispatch.ModelNode;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The contract of every data type, in each encoding. After each test, [ModelNode#close()] replays the journal, loads
/// a snapshot, restores dumps, and looks for leaked memory.
class ValueTypeTest {
    private static final int FEW = 3;

    /// So many that a table is freed in the background.
    private static final int MANY = 600;

    private static final String PADDING = "x".repeat(30);

    /// A value. In its commands, `KEY` stands for the key and `%d` for the number of an element.
    enum Sample {
        NUMBER("string", "int", FEW, "SET KEY %d", "GET KEY"),
        SHORT_STRING("string", "embstr", FEW, "SET KEY v%d", "GET KEY"),
        APPENDED_STRING("string", "raw", FEW, "APPEND KEY v%d", "GET KEY"),
        SMALL_LIST("list", "listpack", FEW, "RPUSH KEY v%d", "LRANGE KEY 0 -1"),
        LARGE_LIST("list", "quicklist", MANY, "RPUSH KEY %d" + PADDING, "LRANGE KEY 0 -1"),
        SET_OF_NUMBERS("set", "intset", FEW, "SADD KEY %d", "SORT KEY"),
        SMALL_SET("set", "listpack", FEW, "SADD KEY m%d", "SORT KEY ALPHA"),
        LARGE_SET("set", "hashtable", MANY, "SADD KEY m%d", "SORT KEY ALPHA"),
        SMALL_SORTED_SET("zset", "listpack", FEW, "ZADD KEY %d m%<d", "ZRANGE KEY 0 -1 WITHSCORES"),
        LARGE_SORTED_SET("zset", "skiplist", MANY, "ZADD KEY %d m%<d", "ZRANGE KEY 0 -1 WITHSCORES"),
        SMALL_HASH("hash", "listpack", FEW, "HSET KEY f%d v%<d", "HGETALL KEY"),
        LARGE_HASH("hash", "hashtable", MANY, "HSET KEY f%d v%<d", "HMGET KEY f1 f300 f600"),
        SMALL_EXPIRING_HASH("hash", "listpackex", FEW, "HSETEX KEY EX 10%d FIELDS 1 f%<d v", "HTTL KEY FIELDS 2 f1 f3"),
        LARGE_EXPIRING_HASH("hash", "hashtable", MANY, "HSETEX KEY EX 10%d FIELDS 1 f%<d v", "HTTL KEY FIELDS 1 f600"),
        STREAM("stream", "stream", MANY, "XADD KEY %d-1 f v%<d", "XRANGE KEY - +"),
        BLOOM_FILTER("MBbloom--", "raw", FEW, "BF.ADD KEY i%d", "BF.MEXISTS KEY i1 i3 none"),
        GROWN_BLOOM_FILTER("MBbloom--", "raw", MANY, "BF.ADD KEY i%d", "BF.MEXISTS KEY i1 i300 i600 none");

        private final String type;
        private final String encoding;
        private final int elements;
        private final String addCommand;
        private final String readCommand;

        Sample(String type, String encoding, int elements, String addCommand, String readCommand) {
            this.type = type;
            this.encoding = encoding;
            this.elements = elements;
            this.addCommand = addCommand;
            this.readCommand = readCommand;
        }
    }

    private final ModelNode node = new ModelNode();

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void everyTypeHasASample() {
        var types = IntStream.range(0, 16).mapToObj(Type::of).filter(Objects::nonNull);
        assertEquals(
                types.map(ValueType::name).collect(Collectors.toSet()),
                Stream.of(Sample.values()).map(sample -> sample.type).collect(Collectors.toSet()));
    }

    @ParameterizedTest
    @EnumSource
    void typeAndEncodingHaveTheNamesOfRedis(Sample sample) {
        create(sample, "key");

        node.expect("+" + sample.type, "TYPE", "key");
        node.expect("$" + sample.encoding, "OBJECT", "ENCODING", "key");
        node.expect("[$0, [$key]]", "SCAN", 0, "COUNT", 100_000, "TYPE", sample.type);
    }

    @ParameterizedTest
    @EnumSource
    void copyOutlivesItsOriginal(Sample sample) {
        var content = create(sample, "key");

        node.expect(":1", "COPY", "key", "copy");
        node.expect(":1", "DEL", "key");

        assertEquals(content, read(sample, "copy"));
    }

    @ParameterizedTest
    @EnumSource
    void renameReplacesAnotherValue(Sample sample) {
        var content = create(sample, "key");
        create(sample, "other");

        node.expect("+OK", "RENAME", "key", "other");

        assertEquals(content, read(sample, "other"));
        node.expect(":0", "EXISTS", "key");
    }

    @ParameterizedTest
    @EnumSource
    void dumpRestoresTheValue(Sample sample) {
        var content = create(sample, "key");

        node.expect("+OK", "RESTORE", "restored", 0, node.dump("key"));

        assertEquals(content, read(sample, "restored"));
    }

    @ParameterizedTest
    @EnumSource
    void expiredValueIsRemoved(Sample sample) {
        create(sample, "key");
        node.expect(":1", "PEXPIRE", "key", 10);

        node.nowMs += 11;

        node.expect("+none", "TYPE", "key");
    }

    /// Returns the content of the new value.
    private String create(Sample sample, String key) {
        for (int i = 1; i <= sample.elements; i++) {
            run(sample.addCommand.formatted(i), key);
        }
        return read(sample, key);
    }

    private String read(Sample sample, String key) {
        return run(sample.readCommand, key);
    }

    private String run(String command, String key) {
        var reply = node.ask((Object[]) command.replace("KEY", key).split(" ", -1));
        assertFalse(reply.startsWith("-"), reply);
        return reply;
    }
}
