package io.redpoll.node.store;

import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;

/// The names of encodings in which the dialects differ, for OBJECT ENCODING.
final class EncodingNames {
    /// What is left for the key and the string in an object of 64 bytes, besides its headers.
    private static final int ROOM_IN_64_BYTES = 41;

    /// The same for an object of 128 bytes without an expiry time.
    private static final int ROOM_IN_128_BYTES = 113;

    /// From this length on, the header of a key takes two more bytes in an object of 128 bytes.
    private static final int LONG_KEY_BYTES_MIN = 32;

    private EncodingNames() {}

    /// @param commonName the name that the value's [ValueType] gives to its encoding
    static String inDialect(String commonName, long recordAddress, Dialect dialect) {
        if (commonName.equals("listpackex") && dialect.has(Behavior.FIELD_EXPIRY_NEEDS_HASHTABLE)) {
            return "hashtable";
        }
        if (!KeyRecord.isString(recordAddress)
                || KeyRecord.encoding(recordAddress) == Encoding.EDITED_STRING
                || commonName.equals("int")) {
            return commonName;
        }
        int keyBytes = KeyRecord.keyLength(recordAddress);
        long totalBytes = (long) keyBytes + KeyRecord.valueLength(recordAddress);
        if (dialect.has(Behavior.EMBSTR_UP_TO_64_BYTES)) {
            return totalBytes <= ROOM_IN_64_BYTES ? "embstr" : "raw";
        }
        if (dialect.has(Behavior.EMBSTR_UP_TO_128_BYTES)) {
            int extraBytes =
                    (keyBytes >= LONG_KEY_BYTES_MIN ? 2 : 0) + (KeyRecord.expires(recordAddress) ? Long.BYTES : 0);
            return totalBytes + extraBytes <= ROOM_IN_128_BYTES ? "embstr" : "raw";
        }
        return commonName;
    }
}
