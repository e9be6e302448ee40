package io.redpoll.node.rdb;

import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;

/// The first bytes of an RDB file: the name of the server that defined the format, and the version.
///
/// Every version is read, because a new one only adds types and opcodes. Redis and Valkey number their additions
/// independently.
public record RdbHeader(boolean isValkey, int version) {
    /// The name of an AUX field in every file of a node. Its other fields begin with this name, too.
    public static final String OWN_AUX_FIELD_NAME = "redpoll";

    private static final String REDIS_MAGIC = "REDIS";
    private static final String VALKEY_MAGIC = "VALKEY";
    private static final int HEADER_BYTES = 9;
    private static final int CHECKSUM_VERSION_MIN = 5;

    /// Whether bytes begin as an RDB file does.
    public static boolean isPresentAt(long address, long availableBytes) {
        return availableBytes >= HEADER_BYTES
                && (startsWith(address, REDIS_MAGIC) || startsWith(address, VALKEY_MAGIC));
    }

    /// Whether the bytes are an RDB file that no node has written.
    public static boolean isFromOtherServer(long address, long size) {
        try (var reader = new RdbReader(address, size)) {
            read(address, reader);
            while (reader.readByte() == RdbOpcode.AUX_FIELD) {
                if (reader.readAuxText().startsWith(OWN_AUX_FIELD_NAME)) {
                    return false;
                }
                reader.skipString();
            }
            return true;
        } catch (RdbException notRdb) {
            return false;
        }
    }

    /// Reads the header.
    ///
    /// @param address the address of the reader's first byte
    /// @throws RdbException if there is no header
    static RdbHeader read(long address, RdbReader reader) throws RdbException {
        reader.skip(HEADER_BYTES);
        if (!isPresentAt(address, HEADER_BYTES)) {
            throw new RdbException("it is not an RDB file");
        }
        boolean isValkey = startsWith(address, VALKEY_MAGIC);
        int magicLength = isValkey ? VALKEY_MAGIC.length() : REDIS_MAGIC.length();
        var digits = readText(address + magicLength, HEADER_BYTES - magicLength);
        if (!digits.matches("0*[1-9][0-9]*")) {
            throw new RdbException("the version of the format is not a positive number");
        }
        return new RdbHeader(isValkey, Integer.parseInt(digits));
    }

    /// Whether the file ends with a checksum.
    boolean hasChecksum() {
        return version >= CHECKSUM_VERSION_MIN;
    }

    /// Whether a key follows this byte, possibly after attributes. True for an unknown opcode, too.
    boolean startsEntry(int opcode) {
        return opcode == RdbOpcode.SLOT_IMPORT
                ? !isValkey
                : opcode < RdbOpcode.SLOT_IMPORT || RdbPartLoader.isKeyMetadataOpcode(opcode);
    }

    /// Whether the number means something else in this file than in [RdbType].
    boolean redefinesType(int type) {
        return isValkey && version > RdbType.READABLE_VERSION_MAX && type > RdbType.HASH_WITH_TTL_VALKEY;
    }

    private static boolean startsWith(long address, String magic) {
        return readText(address, magic.length()).equals(magic);
    }

    private static String readText(long address, int length) {
        return new String(new Slice().point(address, length).toBytes(), StandardCharsets.ISO_8859_1);
    }
}
