package io.redpoll.node.rebuild;

import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.util.Objects;

/// Writes a collection as the commands that rebuild it, each with a limited number of elements.
final class ElementCommandWriter {
    private static final byte[] HSET = KeyCommandWriter.asciiBytes("HSET");
    private static final byte[] HPEXPIREAT = KeyCommandWriter.asciiBytes("HPEXPIREAT");
    private static final byte[] FIELDS = KeyCommandWriter.asciiBytes("FIELDS");
    private static final byte[] SADD = KeyCommandWriter.asciiBytes("SADD");
    private static final byte[] RPUSH = KeyCommandWriter.asciiBytes("RPUSH");
    private static final byte[] ZADD = KeyCommandWriter.asciiBytes("ZADD");

    /// The maximum number of elements in one command, as in Redis: AOF_REWRITE_ITEMS_PER_CMD (server.h).
    private static final int BATCH_ELEMENTS_MAX = 64;

    /// The maximum total size of a command's elements, unless it has only one element.
    private static final long BATCH_BYTES_MAX = 64 * 1024;

    private ElementCommandWriter() {}

    /// @param betweenCommands called between two commands
    static void write(Slice key, ElementIterator value, RespWriter out, Runnable betweenCommands) {
        switch (value.type()) {
            case Type.HASH -> writeHash(key, value, out, betweenCommands);
            case Type.SET -> writeListOrSet(SADD, key, value, out, betweenCommands);
            case Type.LIST -> writeListOrSet(RPUSH, key, value, out, betweenCommands);
            case Type.SORTED_SET -> writeSortedSet(key, value, out, betweenCommands);
            case Type.STREAM -> StreamCommandWriter.write(key, value.stream(), out, betweenCommands);
            default ->
                Objects.requireNonNull(value.moduleType())
                        .writeRebuildCommands(value.moduleRoot(), new ModuleCommandWriter(key, out, betweenCommands));
        }
    }

    private static void writeHash(Slice key, ElementIterator fields, RespWriter out, Runnable betweenCommands) {
        var batch = new Batch(HSET, key, 2, out, betweenCommands);
        while (fields.next()) {
            var name = fields.elementName();
            var value = fields.fieldValue();
            batch.beginElement((long) name.length() + value.length());
            out.bulk(name);
            out.bulk(value);
        }
        batch.endCommand();
        if (fields.hasFieldExpiry()) {
            writeFieldExpiries(key, fields, out, betweenCommands);
        }
    }

    private static void writeFieldExpiries(
            Slice key, ElementIterator fields, RespWriter out, Runnable betweenCommands) {
        fields.restart();
        while (fields.next()) {
            if (fields.fieldExpiresAtMs() != Strings.NO_EXPIRY) {
                betweenCommands.run();
                writeCommandHeader(HPEXPIREAT, key, 4, out);
                out.bulk(fields.fieldExpiresAtMs());
                out.bulk(FIELDS);
                out.bulk(1);
                out.bulk(fields.elementName());
            }
        }
    }

    private static void writeListOrSet(
            byte[] commandName, Slice key, ElementIterator members, RespWriter out, Runnable betweenCommands) {
        var batch = new Batch(commandName, key, 1, out, betweenCommands);
        while (members.next()) {
            var name = members.elementName();
            batch.beginElement(name.length());
            out.bulk(name);
        }
        batch.endCommand();
    }

    private static void writeSortedSet(Slice key, ElementIterator members, RespWriter out, Runnable betweenCommands) {
        var batch = new Batch(ZADD, key, 2, out, betweenCommands);
        while (members.next()) {
            batch.beginElement(members.elementName().length());
            out.real(members.score());
            out.bulk(members.elementName());
        }
        batch.endCommand();
    }

    /// A series of the same command for one key. Each takes as many elements as fit, at least one.
    private static final class Batch {
        private final byte[] commandName;
        private final Slice key;
        private final int argumentsPerElement;
        private final RespWriter out;
        private final Runnable betweenCommands;
        private int commandStartOffset;
        private int elementCount;
        private long batchBytes;
        private boolean isSingleLargeElement;

        /// @param argumentsPerElement the number of arguments for each element
        Batch(byte[] commandName, Slice key, int argumentsPerElement, RespWriter out, Runnable betweenCommands) {
            this.commandName = commandName;
            this.key = key;
            this.argumentsPerElement = argumentsPerElement;
            this.out = out;
            this.betweenCommands = betweenCommands;
        }

        /// Begins another element of this many bytes; the caller then writes its words.
        void beginElement(long elementBytes) {
            if (elementCount == BATCH_ELEMENTS_MAX
                    || (elementCount > 0 && batchBytes + elementBytes > BATCH_BYTES_MAX)) {
                endCommand();
                betweenCommands.run();
            }
            if (elementCount == 0) {
                isSingleLargeElement = elementBytes > BATCH_BYTES_MAX;
                commandStartOffset = out.size();
                if (isSingleLargeElement) {
                    out.array(2 + argumentsPerElement);
                }
                out.bulk(commandName);
                out.bulk(key);
            }
            elementCount++;
            batchBytes += elementBytes;
        }

        void endCommand() {
            // Inserting the array header moves all bytes after it. To avoid that for a large element,
            // `beginElement` has already written its header.
            if (elementCount > 0 && !isSingleLargeElement) {
                out.insertArrayHeader(commandStartOffset, 2 + argumentsPerElement * elementCount);
            }
            elementCount = 0;
            batchBytes = 0;
        }
    }

    private static void writeCommandHeader(byte[] commandName, Slice key, int argumentsAfterKey, RespWriter out) {
        out.array(2 + argumentsAfterKey);
        out.bulk(commandName);
        out.bulk(key);
    }
}
