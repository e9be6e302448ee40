package io.redpoll.node.store;

import io.redpoll.node.config.EventClass;

/// The events of keys, with the names of Redis's keyspace notifications.
///
/// Several commands can have the same event: `set` for SETNX, `incrby` for DECR, `lpop` and `rpush` for BLMOVE.
public enum Event {
    DEL(EventClass.GENERIC, "del"),
    RENAME_FROM(EventClass.GENERIC, "rename_from"),
    RENAME_TO(EventClass.GENERIC, "rename_to"),
    MOVE_FROM(EventClass.GENERIC, "move_from"),
    MOVE_TO(EventClass.GENERIC, "move_to"),
    COPY_TO(EventClass.GENERIC, "copy_to"),
    RESTORE(EventClass.GENERIC, "restore"),
    EXPIRE(EventClass.GENERIC, "expire"),
    PERSIST(EventClass.GENERIC, "persist"),

    SET(EventClass.STRING, "set"),
    SETRANGE(EventClass.STRING, "setrange"),
    APPEND(EventClass.STRING, "append"),
    INCRBY(EventClass.STRING, "incrby"),
    INCRBYFLOAT(EventClass.STRING, "incrbyfloat"),
    SETBIT(EventClass.STRING, "setbit"),
    PFADD(EventClass.STRING, "pfadd"),

    LPUSH(EventClass.LIST, "lpush"),
    RPUSH(EventClass.LIST, "rpush"),
    LPOP(EventClass.LIST, "lpop"),
    RPOP(EventClass.LIST, "rpop"),
    LINSERT(EventClass.LIST, "linsert"),
    LSET(EventClass.LIST, "lset"),
    LREM(EventClass.LIST, "lrem"),
    LTRIM(EventClass.LIST, "ltrim"),
    SORTSTORE(EventClass.LIST, "sortstore"),

    SADD(EventClass.SET, "sadd"),
    SREM(EventClass.SET, "srem"),
    SPOP(EventClass.SET, "spop"),
    SINTERSTORE(EventClass.SET, "sinterstore"),
    SUNIONSTORE(EventClass.SET, "sunionstore"),
    SDIFFSTORE(EventClass.SET, "sdiffstore"),

    HSET(EventClass.HASH, "hset"),
    HDEL(EventClass.HASH, "hdel"),
    HINCRBY(EventClass.HASH, "hincrby"),
    HINCRBYFLOAT(EventClass.HASH, "hincrbyfloat"),
    HEXPIRE(EventClass.HASH, "hexpire"),
    HPERSIST(EventClass.HASH, "hpersist"),
    HEXPIRED(EventClass.HASH, "hexpired"),

    ZADD(EventClass.SORTED_SET, "zadd"),
    ZINCR(EventClass.SORTED_SET, "zincr"),
    ZREM(EventClass.SORTED_SET, "zrem"),
    ZREMRANGEBYRANK(EventClass.SORTED_SET, "zremrangebyrank"),
    ZREMRANGEBYSCORE(EventClass.SORTED_SET, "zremrangebyscore"),
    ZREMRANGEBYLEX(EventClass.SORTED_SET, "zremrangebylex"),
    ZPOPMIN(EventClass.SORTED_SET, "zpopmin"),
    ZPOPMAX(EventClass.SORTED_SET, "zpopmax"),
    ZUNIONSTORE(EventClass.SORTED_SET, "zunionstore"),
    ZINTERSTORE(EventClass.SORTED_SET, "zinterstore"),
    ZDIFFSTORE(EventClass.SORTED_SET, "zdiffstore"),
    ZRANGESTORE(EventClass.SORTED_SET, "zrangestore"),
    GEORADIUSSTORE(EventClass.SORTED_SET, "georadiusstore"),
    GEOSEARCHSTORE(EventClass.SORTED_SET, "geosearchstore"),

    XADD(EventClass.STREAM, "xadd"),
    XDEL(EventClass.STREAM, "xdel"),
    XTRIM(EventClass.STREAM, "xtrim"),
    XSETID(EventClass.STREAM, "xsetid"),
    XGROUP_CREATE(EventClass.STREAM, "xgroup-create"),
    XGROUP_SETID(EventClass.STREAM, "xgroup-setid"),
    XGROUP_DESTROY(EventClass.STREAM, "xgroup-destroy"),
    XGROUP_CREATECONSUMER(EventClass.STREAM, "xgroup-createconsumer"),
    XGROUP_DELCONSUMER(EventClass.STREAM, "xgroup-delconsumer"),

    ARSET(EventClass.ARRAY, "arset"),
    ARMSET(EventClass.ARRAY, "armset"),
    ARDEL(EventClass.ARRAY, "ardel"),
    ARDELRANGE(EventClass.ARRAY, "ardelrange"),
    ARINSERT(EventClass.ARRAY, "arinsert"),
    ARRING(EventClass.ARRAY, "arring"),
    ARSEEK(EventClass.ARRAY, "arseek"),

    /// Pending entries of a stream have lost their consumer. Only blocked clients are told.
    ENTRIES_RELEASED(EventClass.STREAM, ""),

    /// A write for which Redis has no notification.
    UNPUBLISHED(EventClass.MODULE, ""),

    /// The key has expired. A command reports it only for [io.redpoll.node.config.Behavior#PAST_TIME_EXPIRES].
    EXPIRED(EventClass.EXPIRED, "expired"),
    /// The key was removed because memory was short. Reported by [KeyChangeListener#beforeRemoval], not by a command.
    EVICTED(EventClass.EVICTED, "evicted"),
    /// A read did not find the key.
    KEYMISS(EventClass.KEY_MISS, "keymiss"),
    /// The key was created, by any command. Reported before the command's own event.
    NEW(EventClass.NEW_KEY, "new"),
    /// The key got another value. Reported before the command's own event, but after those of RENAME and COPY.
    OVERWRITTEN(EventClass.OVERWRITTEN, "overwritten"),
    /// The new value has another type. Reported after [#OVERWRITTEN].
    TYPE_CHANGED(EventClass.TYPE_CHANGED, "type_changed");

    /// The class in `notify-keyspace-events`.
    public final EventClass eventClass;

    /// Its name on the wire.
    public final String wireName;

    Event(EventClass eventClass, String wireName) {
        this.eventClass = eventClass;
        this.wireName = wireName;
    }
}
