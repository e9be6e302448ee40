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
    private static final byte[] EXPIRES = "!!expire!!".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] FIELD_EXPIRES = "!!hexpire!!".getBytes(StandardCharsets.US_ASCII);

    private static final int PART_BYTES = 64 * 1024;

    private final byte[] sum = new byte[20];
    private final MessageDigest sha1;

    Digest() {
        try {
            sha1 = MessageDigest.getInstance("SHA-1");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Hashes the bytes in parts, because a value may be larger than the heap.
    private void add(Slice bytes) {
        var part = new Slice();
        for (int from = 0; from < bytes.length(); from += PART_BYTES) {
            part.point(bytes.address() + from, Math.min(PART_BYTES, bytes.length() - from));
            sha1.update(part.toBytes(PART_BYTES));
        }
        addHash(sha1.digest());
    }

    private void add(byte[] bytes) {
        addHash(sha1.digest(bytes));
    }

    private void addHash(byte[] hash) {
        for (int i = 0; i < sum.length; i++) {
            sum[i] ^= hash[i];
        }
    }

    private void add(Digest other) {
        add(other.sum);
    }

    private void mix(byte[] bytes) {
        add(bytes);
        rehash();
    }

    private void mix(Slice bytes) {
        add(bytes);
        rehash();
    }

    private void mix(int number) {
        mix(new byte[] {(byte) (number >>> 24), (byte) (number >>> 16), (byte) (number >>> 8), (byte) number});
    }

    private void rehash() {
        System.arraycopy(sha1.digest(sum), 0, sum, 0, sum.length);
    }

    private void string(Slice value, long expiresAtMs) {
        mix(Type.STRING);
        mix(value);
        expiry(expiresAtMs);
    }

    private void elements(ElementIterator value, long expiresAtMs) {
        mix(value.type());
        var module = value.moduleType();
        if (module != null) {
            module.save(value.moduleRoot(), new ModuleItems());
        } else if (value.type() == Type.STREAM) {
            stream(value.stream());
        } else {
            collection(value);
        }
        expiry(expiresAtMs);
    }

    private void collection(ElementIterator value) {
        while (value.next()) {
            switch (value.type()) {
                case Type.LIST -> mix(value.name());
                case Type.SET -> add(value.name());
                case Type.HASH -> {
                    var field = new Digest();
                    field.mix(value.name());
                    field.mix(value.value());
                    if (value.fieldExpiresAtMs() != Strings.NO_EXPIRY) {
                        field.add(FIELD_EXPIRES);
                    }
                    add(field);
                }
                case Type.SORTED_SET -> {
                    var member = new Digest();
                    member.mix(value.name());
                    member.mix(text(value.score()));
                    add(member);
                }
                default -> throw CommandException.error("DEBUG has no digest for values of type " + value.type());
            }
        }
    }

    private final class ModuleItems implements ModuleOutput {
        @Override
        public void unsigned(long value) {
            mix(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
        }

        @Override
        public void real(double value) {
            unsigned(Double.doubleToLongBits(value));
        }

        @Override
        public void string(Slice value) {
            mix(value);
        }
    }

    /// Digests the entries of a stream, but not its groups, as in Redis.
    private void stream(StreamContent stream) {
        for (var entries = stream.entries(); entries.next(); ) {
            mix(entries.idText().toString().replace('-', '.').getBytes(StandardCharsets.US_ASCII));
            while (entries.nextField()) {
                mix(entries.fieldName());
                mix(entries.value());
            }
        }
    }

    /// Formats a score as `printf("%.17g")` does, like Redis 7.0, so that our digests can be compared with those of
    /// Redis.
    private static byte[] text(double score) {
        return Doubles.formatWithDigits(score, 17).getBytes(StandardCharsets.US_ASCII);
    }

    private void expiry(long expiresAtMs) {
        if (expiresAtMs != Strings.NO_EXPIRY) {
            add(EXPIRES);
        }
    }

    @Override
    public String toString() {
        return HexFormat.of().formatHex(sum);
    }

    /// Digests the value of a single key.
    static final class OfValue implements SnapshotSink {
        private final Digest digest = new Digest();

        @Override
        public void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            digest.string(value, expiresAtMs);
        }

        @Override
        public void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            digest.elements(value, expiresAtMs);
        }

        @Override
        public String toString() {
            return digest.toString();
        }
    }

    /// Digests all keys that it receives, one database after the other.
    static final class OfAll implements SnapshotSink {
        private final Digest digest = new Digest();
        private int last = -1;

        @Override
        public void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            var one = begin(database, key);
            one.string(value, expiresAtMs);
            digest.add(one);
        }

        @Override
        public void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            var one = begin(database, key);
            one.elements(value, expiresAtMs);
            digest.add(one);
        }

        private Digest begin(int database, Slice key) {
            if (database != last) {
                digest.mix(database);
                last = database;
            }
            var one = new Digest();
            one.mix(key);
            return one;
        }

        @Override
        public String toString() {
            return digest.toString();
        }
    }
}
