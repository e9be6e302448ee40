package io.redpoll.node.command;

import com.google.common.base.Ascii;

/// The properties of a command, apart from its access to keys. The comment of a flag also says when not to use it.
public enum Flag {
    /// May need more memory, so it is refused if `maxmemory` is reached and nothing can be evicted. Not for writes that
    /// only free memory, because a full server needs them.
    GROWS("denyoom"),
    /// For the operator, and therefore `@admin` and `@dangerous`. Not for what an application calls in its normal work.
    ADMIN("admin"),
    /// A pub/sub command, and therefore `@pubsub`. In a cluster, a replica of the channel's shard may serve it.
    PUBSUB("pubsub"),
    /// Not allowed in scripts, because it concerns the connection, blocks, or changes scripts. Not for plain data
    /// commands.
    NOSCRIPT("noscript"),
    /// May block the session until another one writes. Not for commands that are merely slow.
    BLOCKING("blocking"),
    /// Works while data is loaded. Not for commands that read or write keys: some are still missing.
    LOADING("loading"),
    /// Works on a replica that lost its master and may not serve old data. Not for commands that read keys.
    STALE("stale"),
    /// Left out of MONITOR, because its arguments are secret.
    SKIP_MONITOR("skip_monitor"),
    /// Left out of the slow log, because its arguments are secret or it spends its time waiting.
    SKIP_SLOWLOG("skip_slowlog"),
    /// Implies ASKING, because it is sent only to the node that imports a migrating slot.
    ASKING("asking"),
    /// Constant or logarithmic time with small factors. Not if the work grows with an argument or a collection: an
    /// event loop serves no other client while a command runs.
    FAST("fast"),
    /// Works before authentication. Not for commands that reveal anything about data or other clients.
    NO_AUTH("no_auth"),
    /// May write to the journal although it is not a write, as PUBLISH does for replicas in Redis: a pause of writes
    /// holds it back. COMMAND INFO does not show this flag, as in Redis.
    MAY_REPLICATE(""),
    /// The command may be called without keys.
    NO_MANDATORY_KEYS("no_mandatory_keys"),
    /// Redis refuses the command while a replica loads new data and still serves its old data. Here the flag is only
    /// shown in COMMAND INFO.
    NO_ASYNC_LOADING("no_async_loading"),
    /// Refused between MULTI and EXEC. Not for data commands: a transaction may hold any of them.
    NO_MULTI("no_multi"),
    /// Works while a script is busy. Not for commands on keys: the script has locked them.
    ALLOW_BUSY("allow_busy"),
    /// Waits for the sentinels, so it must not run while keys are locked: not in a script, and in a transaction only
    /// with cluster commands that use no keys. COMMAND INFO does not show this flag.
    CHANGES_CLUSTER(""),
    /// Meant for servers and their developers, not for users. Only COMMAND DOCS shows this flag.
    SYSTEM("");

    private final String protocolName;

    Flag(String protocolName) {
        this.protocolName = protocolName;
    }

    /// As COMMAND INFO spells it.
    public String protocolName() {
        return protocolName;
    }

    /// As the golden file and COMMAND DOCS spell it.
    @Override
    public String toString() {
        return Ascii.toLowerCase(name());
    }
}
