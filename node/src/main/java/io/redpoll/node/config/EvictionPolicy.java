package io.redpoll.node.config;

/// Which keys may be evicted when memory is short, and which of them first. Redis's names, in lower case with hyphens,
/// are the values of `maxmemory-policy`.
public enum EvictionPolicy {
    /// No key is evicted: writes that need memory are refused.
    NOEVICTION(false),
    /// The least recently used key of a random sample.
    ALLKEYS_LRU(false),
    /// The least frequently used key of a random sample.
    ALLKEYS_LFU(false),
    /// Of a few keys, the one that was not written for the longest time.
    ALLKEYS_LRM(false),
    /// Any key.
    ALLKEYS_RANDOM(false),
    /// Like [#ALLKEYS_LRU], among the keys that expire.
    VOLATILE_LRU(true),
    /// Like [#ALLKEYS_LFU], among the keys that expire.
    VOLATILE_LFU(true),
    /// Like [#ALLKEYS_LRM], among the keys that expire.
    VOLATILE_LRM(true),
    /// Any key that expires.
    VOLATILE_RANDOM(true),
    /// Of a random sample of keys that expire, the one that would expire first.
    VOLATILE_TTL(true);

    private final boolean evictsOnlyVolatile;

    EvictionPolicy(boolean evictsOnlyVolatile) {
        this.evictsOnlyVolatile = evictsOnlyVolatile;
    }

    /// Whether the policy needs to know how often keys are used, instead of when they were last used.
    public boolean tracksFrequency() {
        return this == ALLKEYS_LFU || this == VOLATILE_LFU;
    }

    /// Whether the policy needs to know when keys were last used.
    public boolean tracksRecency() {
        return this == ALLKEYS_LRU || this == VOLATILE_LRU || tracksOnlyModifications();
    }

    /// Whether only writes count as uses.
    public boolean tracksOnlyModifications() {
        return this == ALLKEYS_LRM || this == VOLATILE_LRM;
    }

    /// Whether keys without an expiry are never evicted.
    public boolean onlyVolatile() {
        return evictsOnlyVolatile;
    }
}
