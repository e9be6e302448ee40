package io.redpoll.node.rebuild;

import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.util.Objects;

/// Writes a collection as the commands that rebuild it, each with a limited number of elements.
final class ElementCommandWriter {
    private static final byte[] HSET = KeyCommandWriter.word("HSET");
    private static final byte[] HPEXPIREAT = KeyCommandWriter.word("HPEXPIREAT");
    private static final byte[] FIELDS = KeyCommandWriter.word("FIELDS");
    private static final byte[] SADD = KeyCommandWriter.word("SADD");
    private static final byte[] RPUSH = KeyCommandWriter.word("RPUSH");
    private static final byte[] ZADD = KeyCommandWriter.word("ZADD");

    /// The maximum number of elements in one command, as in Redis: AOF_REWRITE_ITEMS_PER_CMD (server.h).
    private static final int BATCH = 64;

    /// The maximum total size of a command's elements, unless it has only one element.
    private static final long BATCH_BYTES = 64 * 1024;

    private ElementCommandWriter() {}

    /// @param between called between two commands
    static void write(Slice key, ElementIterator value, RespWriter text, Runnable between) {
        switch (value.type()) {
            case Type.HASH -> hash(key, value, text, between);
            case Type.SET -> names(SADD, key, value, text, between);
            case Type.LIST -> names(RPUSH, key, value, text, between);
            case Type.SORTED_SET -> sortedSet(key, value, text, between);
            case Type.STREAM -> StreamCommandWriter.write(key, value.stream(), text, between);
            default ->
                Objects.requireNonNull(value.moduleType())
                        .rebuild(value.moduleRoot(), new ModuleCommandWriter(key, text, between));
        }
    }

    private static void hash(Slice key, ElementIterator fields, RespWriter text, Runnable between) {
        var batch = new Batch(HSET, key, 2, text, between);
        while (fields.next()) {
            var name = fields.name();
            var value = fields.value();
            batch.add((long) name.length() + value.length());
            text.bulk(name);
            text.bulk(value);
        }
        batch.end();
        if (fields.hasFieldExpiry()) {
            fieldTimes(key, fields, text, between);
        }
    }

    private static void fieldTimes(Slice key, ElementIterator fields, RespWriter text, Runnable between) {
        fields.restart();
        while (fields.next()) {
            if (fields.fieldExpiresAtMs() != Strings.NO_EXPIRY) {
                between.run();
                begin(HPEXPIREAT, key, 4, text);
                text.bulk(fields.fieldExpiresAtMs());
                text.bulk(FIELDS);
                text.bulk(1);
                text.bulk(fields.name());
            }
        }
    }

    private static void names(byte[] command, Slice key, ElementIterator members, RespWriter text, Runnable between) {
        var batch = new Batch(command, key, 1, text, between);
        while (members.next()) {
            var name = members.name();
            batch.add(name.length());
            text.bulk(name);
        }
        batch.end();
    }

    private static void sortedSet(Slice key, ElementIterator members, RespWriter text, Runnable between) {
        var batch = new Batch(ZADD, key, 2, text, between);
        while (members.next()) {
            batch.add(members.name().length());
            text.real(members.score());
            text.bulk(members.name());
        }
        batch.end();
    }

    /// A series of the same command for one key. Each takes as many elements as fit, at least one.
    private static final class Batch {
        private final byte[] command;
        private final Slice key;
        private final int words;
        private final RespWriter text;
        private final Runnable between;
        private int mark;
        private int elements;
        private long bytes;
        private boolean isAlone;

        /// @param words the number of arguments for each element
        Batch(byte[] command, Slice key, int words, RespWriter text, Runnable between) {
            this.command = command;
            this.key = key;
            this.words = words;
            this.text = text;
            this.between = between;
        }

        /// Begins another element of this many bytes; the caller then writes its words.
        void add(long elementBytes) {
            if (elements == BATCH || (elements > 0 && bytes + elementBytes > BATCH_BYTES)) {
                end();
                between.run();
            }
            if (elements == 0) {
                isAlone = elementBytes > BATCH_BYTES;
                mark = text.size();
                if (isAlone) {
                    text.array(2 + words);
                }
                text.bulk(command);
                text.bulk(key);
            }
            elements++;
            bytes += elementBytes;
        }

        void end() {
            // Inserting the array header moves all bytes after it. To avoid that for a large element, `add` has already
            // written its header.
            if (elements > 0 && !isAlone) {
                text.insertArrayHeader(mark, 2 + words * elements);
            }
            elements = 0;
            bytes = 0;
        }
    }

    private static void begin(byte[] command, Slice key, int words, RespWriter text) {
        text.array(2 + words);
        text.bulk(command);
        text.bulk(key);
    }
}
