package io.redpoll.node.rdb;

import io.redpoll.node.journal.Disk;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.NativeBytes;
import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/// Reads an RDB file entry by entry, without a keyspace: for tools, which copy values without decoding them. Used by
/// one thread.
public final class RdbFile implements AutoCloseable {
    /// A DUMP payload ends with the version of the format (2 bytes) and a checksum (8 bytes).
    public static final int DUMP_FOOTER_BYTES = 10;

    private static final int COPY_BUFFER_BYTES = 64 << 10;

    /// Receives the contents of a file, in their order.
    public interface Visitor {
        /// The source text of a library of functions.
        void onFunctionLibrary(byte[] librarySource);

        /// A key and its value, valid until the next one.
        void onEntry(Entry entry);

        /// Called for a key whose module type a node lacks.
        ///
        /// @param moduleTypeName the name of the module's type, 9 characters
        /// @return true to skip the key; false (the default) to fail at the end of the file, naming such keys
        default boolean maySkipModuleKey(String moduleTypeName) {
            return false;
        }

        /// Called at the end of the file, once for each kind of metadata that was skipped.
        default void onWarning(String warning) {}
    }

    private final Path path;
    private final Arena arena = Arena.ofConfined();
    private final MemorySegment mappedFile;

    /// @throws IOException if there is no such file
    public RdbFile(Path path) throws IOException {
        this(Disk.system(), path);
    }

    /// Like [#RdbFile(Path)], for a file on this disk.
    public RdbFile(Disk disk, Path path) throws IOException {
        this.path = path;
        mappedFile = disk.map(path, arena);
    }

    /// A key with its value and metadata.
    public final class Entry {
        private final int rdbVersion;
        private final NativeBytes footerBytes = new NativeBytes();
        private final RdbReader reader;
        private int database;
        private Slice key = new Slice();
        private long expiresAtMs;
        private long idleSeconds;
        private int lfuFrequency;
        private long typePosition;
        private long valuePosition;

        private Entry(int rdbVersion, RdbReader reader) {
            this.rdbVersion = rdbVersion;
            this.reader = reader;
        }

        /// The version of the file's format, or the newest known one.
        public int rdbVersion() {
            return rdbVersion;
        }

        public int database() {
            return database;
        }

        public byte[] key() {
            return key.toBytes(Integer.MAX_VALUE);
        }

        public int slot() {
            return key.slot();
        }

        /// When the key expires, in milliseconds since 1970; 0 if it does not expire.
        public long expiresAtMs() {
            return expiresAtMs;
        }

        /// Seconds since the key was last used; −1 if the file does not contain that.
        public long idleSeconds() {
            return idleSeconds;
        }

        /// How often the key is used; −1 if the file does not contain that.
        public int lfuFrequency() {
            return lfuFrequency;
        }

        /// A hash of the key, of 64 bits.
        public long keyHash() {
            return key.hash();
        }

        /// A 64-bit hash that is the same for equal values, whichever server has written them, and almost certainly
        /// differs for others.
        ///
        /// @throws IOException if the value is damaged
        public long valueDigest() throws IOException {
            var digest = new ValueDigest();
            try (var valueReader =
                    new RdbReader(mappedFile.address() + valuePosition, reader.position() - valuePosition)) {
                valueReader.readValue(Memory.getByte(mappedFile.address() + typePosition) & 0xff, digest);
            } catch (RdbException e) {
                throw new IOException(
                        "%s is damaged: in the value at byte %d: %s".formatted(path, valuePosition, e.getMessage()), e);
            }
            return digest.value();
        }

        /// How long the [payload][#writeDumpPayload(OutputStream)] is.
        public long dumpPayloadBytes() {
            return 1 + reader.position() - valuePosition + DUMP_FOOTER_BYTES;
        }

        /// Writes the value in the format of DUMP and RESTORE, in several parts if it is large.
        public void writeDumpPayload(OutputStream out) throws IOException {
            long endPosition = reader.position();
            var footer = ByteBuffer.allocate(DUMP_FOOTER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
            footer.putShort((short) rdbVersion);
            long crc = Crc64.update(0, mappedFile.address() + typePosition, 1);
            crc = Crc64.update(crc, mappedFile.address() + valuePosition, endPosition - valuePosition);
            crc = Crc64.update(crc, footerBytes.copyOf(footer.array()).address(), Short.BYTES);
            footer.putLong(crc);
            out.write(Memory.getByte(mappedFile.address() + typePosition));
            var copyBuffer = new byte[(int) Math.min(COPY_BUFFER_BYTES, endPosition - valuePosition)];
            for (long copyPosition = valuePosition; copyPosition < endPosition; copyPosition += copyBuffer.length) {
                int length = (int) Math.min(copyBuffer.length, endPosition - copyPosition);
                MemorySegment.copy(mappedFile, ValueLayout.JAVA_BYTE, copyPosition, copyBuffer, 0, length);
                out.write(copyBuffer, 0, length);
            }
            out.write(footer.array());
        }

        /// Returns false, and stops before the value, if that belongs to a module type that the node lacks.
        private boolean tryReadEntry(int firstByte, RdbHeader header, UnsupportedContent unsupported)
                throws RdbException {
            expiresAtMs = 0;
            idleSeconds = -1;
            lfuFrequency = -1;
            int opcode = firstByte;
            while (RdbPartLoader.isKeyMetadataOpcode(opcode)) {
                switch (opcode) {
                    case RdbOpcode.EXPIRES_MS -> expiresAtMs = Math.max(1, reader.readLongLE());
                    case RdbOpcode.EXPIRES_SECONDS -> expiresAtMs = Math.max(1, reader.readIntLE() * 1000L);
                    case RdbOpcode.IDLE_SECONDS -> idleSeconds = reader.readCount();
                    case RdbOpcode.MODULE_KEY_METADATA -> unsupported.skipModuleKeyMetadata(reader);
                    default -> lfuFrequency = reader.readByte();
                }
                opcode = reader.readByte();
            }
            typePosition = reader.position() - 1;
            boolean isSupported = UnsupportedContent.trySkipEntry(reader, header, opcode, database);
            long endPosition = reader.position();
            reader.seek(typePosition + 1);
            key = reader.readKey();
            valuePosition = reader.position();
            reader.seek(endPosition);
            return isSupported;
        }
    }

    /// Passes the whole file to the visitor. The checksum must be at its end.
    ///
    /// @throws IOException if the file is damaged, or has unsupported data
    public void read(Visitor visitor) throws IOException {
        long endPosition = readRdbPreamble(visitor);
        if (endPosition < mappedFile.byteSize()) {
            throw new IOException("%s is damaged: at byte %d: there is more data after the end of the file's content"
                    .formatted(path, endPosition));
        }
    }

    /// Checks the structure of the file and the types of its keys, as [#read] does.
    public void requireReadable() throws IOException {
        read(new Visitor() {
            @Override
            public void onFunctionLibrary(byte[] librarySource) {}

            @Override
            public void onEntry(Entry entry) {}
        });
    }

    /// Like [#read], for a file that continues with commands after the snapshot.
    ///
    /// @return how long the snapshot is
    public long readRdbPreamble(Visitor visitor) throws IOException {
        var reader = new RdbReader(mappedFile.address(), mappedFile.byteSize());
        try (reader) {
            var header = RdbHeader.read(mappedFile.address(), reader);
            var unsupported = new UnsupportedContent();
            var entry = new Entry(Math.min(header.version(), RdbType.READABLE_VERSION_MAX), reader);
            for (int opcode = reader.readByte(); opcode != RdbOpcode.END_OF_FILE; opcode = reader.readByte()) {
                if (header.startsEntry(opcode)) {
                    if (entry.tryReadEntry(opcode, header, unsupported)) {
                        visitor.onEntry(entry);
                    } else {
                        skipModuleValue(entry, visitor, unsupported);
                    }
                    continue;
                }
                switch (opcode) {
                    case RdbOpcode.SELECT_DATABASE -> entry.database = (int) reader.readCount();
                    case RdbOpcode.RESIZE_DATABASE -> {
                        reader.readCount();
                        reader.readCount();
                    }
                    case RdbOpcode.AUX_FIELD -> {
                        reader.skipString();
                        reader.skipString();
                    }
                    case RdbOpcode.FUNCTION_LIBRARY -> visitor.onFunctionLibrary(reader.readLibrarySource());
                    case RdbOpcode.SLOT_INFO -> {
                        reader.readCount();
                        reader.readCount();
                        reader.readCount();
                    }
                    case RdbOpcode.MODULE_AUX -> unsupported.skipModuleRecord(reader);
                    case RdbOpcode.SLOT_IMPORT -> unsupported.skipSlotImport(reader);
                    case RdbOpcode.FUNCTION_PRE_GA -> throw new RdbException("it contains data that no node can load");
                    default -> throw new AssertionError(opcode);
                }
            }
            if (header.hasChecksum()) {
                verifyChecksum(reader);
            }
            unsupported.requireNoKeys(path);
            unsupported.warnings().forEach(visitor::onWarning);
            return reader.position();
        } catch (RdbException e) {
            throw new IOException(
                    "%s is damaged, or from a newer server: at byte %d: %s"
                            .formatted(path, reader.position(), e.getMessage()),
                    e);
        }
    }

    private static void skipModuleValue(Entry entry, Visitor visitor, UnsupportedContent unsupported)
            throws RdbException {
        long id = entry.reader.readLength();
        if (!visitor.maySkipModuleKey(RdbModules.typeName(id))) {
            unsupported.addKey(entry.key, entry.database, id);
        }
        entry.reader.skipModuleData();
    }

    private void verifyChecksum(RdbReader reader) throws RdbException {
        long checksummedBytes = reader.position();
        long storedChecksum = reader.readLongLE();
        if (storedChecksum != 0 && storedChecksum != Crc64.update(0, mappedFile.address(), checksummedBytes)) {
            throw new RdbException("its checksum is wrong");
        }
    }

    @Override
    public void close() {
        arena.close();
    }
}
