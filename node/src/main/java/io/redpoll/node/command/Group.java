package io.redpoll.node.command;

import com.google.common.base.Ascii;
import org.jspecify.annotations.Nullable;

/// A chapter of the command reference, as COMMAND DOCS names it, with the ACL category that all its commands share.
public enum Group {
    ARRAY(Category.ARRAY),
    BITMAP(Category.BITMAP),
    CLUSTER,
    CONNECTION(Category.CONNECTION),
    GENERIC(Category.KEYSPACE),
    GEO(Category.GEO),
    HASH(Category.HASH),
    HYPERLOGLOG(Category.HYPERLOGLOG),
    LIST(Category.LIST),
    /// Each command declares the category of its data type.
    MODULE,
    PUBSUB,
    SCRIPTING(Category.SCRIPTING),
    SENTINEL,
    SERVER,
    SET(Category.SET),
    SORTED_SET(Category.SORTEDSET),
    STREAM(Category.STREAM),
    STRING(Category.STRING),
    TRANSACTIONS(Category.TRANSACTION);

    final @Nullable Category impliedAclCategory;

    Group() {
        this(null);
    }

    Group(@Nullable Category impliedAclCategory) {
        this.impliedAclCategory = impliedAclCategory;
    }

    /// As COMMAND DOCS spells it.
    public String protocolName() {
        return Ascii.toLowerCase(name()).replace('_', '-');
    }
}
