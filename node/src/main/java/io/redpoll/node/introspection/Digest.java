package io.redpoll.node.introspection;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.Type;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/// A digest of 20 bytes that is the same for equal data, by Redis's algorithm (debug.c, computeDatasetDigest).
///
/// Unordered elements are combined by exclusive or; ordered ones are mixed in, so that each step depends on the
/// previous ones. The encoding of a value does not matter.
final class Digest {
    private static final byte[] EXPIRY_MARKER = "!!expire!!".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] FIELD_EXPIRY_MARKER = "!!hexpire!!".getBytes(StandardCharsets.US_ASCII);

    private static final int HASH_CHUNK_BYTES = 64 * 1024;

    private final byte[] digestBytes = new byte[20];
    private final MessageDigest sha1;

    Digest() {
        try {
            sha1 = MessageDigest.getInstance("SHA-1");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Hashes the bytes in parts, because a value may be larger than the heap.
    private void xorHashOf(Slice bytes) {
        var chunk = new Slice();
        for (int offset = 0; offset < bytes.length(); offset += HASH_CHUNK_BYTES) {
            chunk.point(bytes.address() + offset, Math.min(HASH_CHUNK_BYTES, bytes.length() - offset));
            sha1.update(chunk.toBytes(HASH_CHUNK_BYTES));
        }
        xorIntoDigest(sha1.digest());
    }

    private void xorHashOf(byte[] bytes) {
        xorIntoDigest(sha1.digest(bytes));
    }

    private void xorIntoDigest(byte[] hash) {
        for (int i = 0; i < digestBytes.length; i++) {
            digestBytes[i] ^= hash[i];
        }
    }

    private void xorHashOf(Digest other) {
        xorHashOf(other.digestBytes);
    }

    private void mix(byte[] bytes) {
        xorHashOf(bytes);
        rehash();
    }

    private void mix(Slice bytes) {
        xorHashOf(bytes);
        rehash();
    }

    private void mix(int number) {
        mix(new byte[] {(byte) (number >>> 24), (byte) (number >>> 16), (byte) (number >>> 8), (byte) number});
    }

    private void rehash() {
        System.arraycopy(sha1.digest(digestBytes), 0, digestBytes, 0, digestBytes.length);
    }

    private void mixString(Slice value, long expiresAtMs) {
        mix(Type.STRING);
        mix(value);
        addExpiryMarker(expiresAtMs);
    }

    private void mixNonStringValue(ElementIterator value, long expiresAtMs) {
        mix(value.type());
        var moduleType = value.moduleType();
        if (moduleType != null) {
            moduleType.saveToRdb(value.moduleRoot(), new ModuleItems());
        } else if (value.type() == Type.STREAM) {
            mixStream(value.stream());
        } else {
            mixCollection(value);
        }
        addExpiryMarker(expiresAtMs);
    }

    private void mixCollection(ElementIterator value) {
        while (value.next()) {
            switch (value.type()) {
                case Type.LIST -> mix(value.elementName());
                case Type.SET -> xorHashOf(value.elementName());
                case Type.HASH -> {
                    var fieldDigest = new Digest();
                    fieldDigest.mix(value.elementName());
                    fieldDigest.mix(value.fieldValue());
                    if (value.fieldExpiresAtMs() != Strings.NO_EXPIRY) {
                        fieldDigest.xorHashOf(FIELD_EXPIRY_MARKER);
                    }
                    xorHashOf(fieldDigest);
                }
                case Type.SORTED_SET -> {
                    var memberDigest = new Digest();
                    memberDigest.mix(value.elementName());
                    memberDigest.mix(formatScore(value.score()));
                    xorHashOf(memberDigest);
                }
                default -> throw CommandException.error("DEBUG has no digest for values of type " + value.type());
            }
        }
    }

    private final class ModuleItems implements ModuleOutput {
        @Override
        public void writeUnsigned(long value) {
            mix(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
        }

        @Override
        public void writeDouble(double value) {
            writeUnsigned(Double.doubleToLongBits(value));
        }

        @Override
        public void writeString(Slice value) {
            mix(value);
        }
    }

    /// Digests the entries of a stream, but not its groups, as in Redis.
    private void mixStream(StreamContent stream) {
        for (var entries = stream.entries(); entries.next(); ) {
            mix(entries.idText().toString().replace('-', '.').getBytes(StandardCharsets.US_ASCII));
            while (entries.nextField()) {
                mix(entries.fieldName());
                mix(entries.fieldValue());
            }
        }
    }

    /// Formats a score as `printf("%.17g")` does, like Redis 7.0, so that our digests can be compared with those of
    /// Redis.
    private static byte[] formatScore(double score) {
        return Doubles.formatWithDigits(score, 17).getBytes(StandardCharsets.US_ASCII);
    }

    private void addExpiryMarker(long expiresAtMs) {
        if (expiresAtMs != Strings.NO_EXPIRY) {
            xorHashOf(EXPIRY_MARKER);
        }
    }

    @Override
    public String toString() {
        return HexFormat.of().formatHex(digestBytes);
    }

    /// Digests the value of a single key.
    static final class OfValue implements SnapshotSink {
        private final Digest digest = new Digest();

        @Override
        public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            digest.mixString(value, expiresAtMs);
        }

        @Override
        public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            digest.mixNonStringValue(value, expiresAtMs);
        }

        @Override
        public String toString() {
            return digest.toString();
        }
    }

    /// Digests all keys that it receives, one database after the other.
    static final class OfAll implements SnapshotSink {
        private final Digest digest = new Digest();
        private int lastDatabase = -1;

        @Override
        public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            var keyDigest = beginKeyDigest(database, key);
            keyDigest.mixString(value, expiresAtMs);
            digest.xorHashOf(keyDigest);
        }

        @Override
        public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            var keyDigest = beginKeyDigest(database, key);
            keyDigest.mixNonStringValue(value, expiresAtMs);
            digest.xorHashOf(keyDigest);
        }

        private Digest beginKeyDigest(int database, Slice key) {
            if (database != lastDatabase) {
                digest.mix(database);
                lastDatabase = database;
            }
            var keyDigest = new Digest();
            keyDigest.mix(key);
            return keyDigest;
        }

        @Override
        public String toString() {
            return digest.toString();
        }
    }
}
