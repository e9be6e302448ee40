package io.redpoll.node.introspection;

import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Reads data for DEBUG. The dispatcher cannot lock these keys, because they are not among the arguments, so this class
/// takes the locks. The caller must not hold any, so it cannot be part of a transaction. Reading does not count as a
/// use of the key.
final class Inspector {
    private final Keyspace keyspace;
    private @Nullable Access readAccess;

    Inspector(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /// Calls a function with the key's slot locked. The key need not exist.
    synchronized <T> T withSlotLocked(int database, Slice key, long nowMs, Function<Access, T> inspection) {
        var access = openAccessIfNeeded();
        keyspace.locks().lock(key.slot());
        try {
            access.beginCommand(database, nowMs);
            return inspection.apply(access);
        } finally {
            keyspace.locks().unlock(key.slot());
        }
    }

    /// The digest of a key's value, even if the key has expired. If there is no key, the digest of an empty
    /// input.
    String digestOf(int database, Slice key) {
        return withSlotLocked(database, key, Access.BEFORE_ANY_EXPIRY, access -> {
            var digest = new Digest.OfValue();
            access.keys().exportKey(key, digest);
            return digest.toString();
        });
    }

    /// The digest of all data at one moment: all other commands wait.
    String digestOfAllData() {
        var datasetDigest = new Digest.OfAll();
        keyspace.locks().lockAll();
        try {
            keyspace.exportAllLocked(datasetDigest, () -> {});
        } finally {
            keyspace.locks().unlockAll();
        }
        return datasetDigest.toString();
    }

    private Access openAccessIfNeeded() {
        var access = readAccess;
        if (access == null) {
            access = keyspace.openAccess();
            access.setMarksKeysUsed(false);
            readAccess = access;
        }
        return access;
    }
}
