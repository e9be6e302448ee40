package io.redpoll.node.persistence;

import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.rdb.RdbException;
import io.redpoll.node.rdb.RdbOpcode;
import io.redpoll.node.rdb.RdbReader;
import io.redpoll.node.rdb.RdbString;
import io.redpoll.node.rdb.RdbWriter;
import io.redpoll.platform.bytes.Slice;
import java.util.List;
import java.util.function.Consumer;

/// The format of FUNCTION DUMP and FUNCTION RESTORE, which other servers can read, too.
public final class FunctionPayload {
    private static final int VERSION_BYTES = 2;
    private static final int CHECKSUM_BYTES = 8;

    private FunctionPayload() {}

    /// Converts libraries to this format.
    ///
    /// @param librarySources the source texts of the libraries
    public static byte[] encode(List<byte[]> librarySources) {
        try (var writer = new RdbWriter()) {
            for (var librarySource : librarySources) {
                writer.writeByte(RdbOpcode.FUNCTION_LIBRARY);
                writer.writePlainString(librarySource);
            }
            writer.writeLittleEndian(RdbVersion.AUTO.formatVersionNumber(), VERSION_BYTES);
            writer.writeLittleEndian(writer.checksum(), CHECKSUM_BYTES);
            return new Slice().point(writer.address(), writer.size()).toBytes(Integer.MAX_VALUE);
        }
    }

    /// Passes the source text of each library to the visitor. A text is valid only until the next one is read, and may
    /// be much longer than its compressed bytes.
    ///
    /// @param sourceBytesMax a longer text is refused before it is decompressed
    /// @throws CommandException if the bytes are damaged, or of a newer format
    public static void forEachLibrary(Slice payload, int sourceBytesMax, Consumer<Slice> visitor) {
        try (var reader = new RdbReader(payload.address(), DumpCommands.verifyFooterAndGetBodyBytes(payload));
                var sourceBuffer = new RdbString()) {
            while (!reader.isAtEnd()) {
                if (reader.readByte() != RdbOpcode.FUNCTION_LIBRARY) {
                    throw CommandException.error("given type is not a function");
                }
                if (reader.decompressedStringBytes() > sourceBytesMax) {
                    throw CommandException.ARGUMENT_TOO_LONG;
                }
                visitor.accept(reader.readString(sourceBuffer));
            }
        } catch (RdbException e) {
            throw CommandException.error("failed loading functions payload");
        }
    }
}
