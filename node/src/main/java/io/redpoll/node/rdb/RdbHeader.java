package io.redpoll.node.rdb;

import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;

/// The first bytes of an RDB file: the name of the server that defined the format, and the version.
public final class RdbHeader {
    private static final String REDIS_MAGIC = "REDIS";
    private static final String VALKEY_MAGIC = "VALKEY";
    private static final int HEADER_BYTES = 9;

    /// The range of format versions that belong to neither Redis nor Valkey.
    private static final int UNKNOWN_VERSION_MIN = 14;

    private static final int UNKNOWN_VERSION_MAX = 79;

    private static final int CHECKSUM_VERSION_MIN = 5;

    private RdbHeader() {}

    /// Whether files of a version end with a checksum.
    static boolean hasChecksum(int version) {
        return version >= CHECKSUM_VERSION_MIN;
    }

    /// Whether bytes begin as an RDB file does.
    public static boolean isPresentAt(long address, long availableBytes) {
        return availableBytes >= HEADER_BYTES
                && (startsWith(address, REDIS_MAGIC) || startsWith(address, VALKEY_MAGIC));
    }

    /// Reads the header, and returns the version.
    ///
    /// @param address the address of the reader's first byte
    /// @throws RdbException if there is no header, or if its version is not supported
    static int readVersion(long address, RdbReader reader) throws RdbException {
        reader.skip(HEADER_BYTES);
        if (!isPresentAt(address, HEADER_BYTES)) {
            throw new RdbException("it is not an RDB file");
        }
        int magicLength = startsWith(address, VALKEY_MAGIC) ? VALKEY_MAGIC.length() : REDIS_MAGIC.length();
        var versionDigits = readText(address + magicLength, HEADER_BYTES - magicLength);
        if (!versionDigits.matches("[0-9]+")) {
            throw new RdbException("the version of the format is not a number");
        }
        int version = Integer.parseInt(versionDigits);
        if (version < 1
                || version > RdbType.READABLE_VERSION_MAX
                || (version >= UNKNOWN_VERSION_MIN && version <= UNKNOWN_VERSION_MAX)) {
            throw new RdbException("it has version " + version + " of the format, which is not supported");
        }
        return version;
    }

    private static boolean startsWith(long address, String magic) {
        return readText(address, magic.length()).equals(magic);
    }

    private static String readText(long address, int length) {
        return new String(new Slice().point(address, length).toBytes(), StandardCharsets.ISO_8859_1);
    }
}
