/// Reports changes of keys to whatever depends on them: WATCH, client-side caching, keyspace notifications, blocked
/// clients, and data that is derived from keys. Start with [KeyspaceObserver].
@NullMarked
package io.redpoll.node.changes;

import org.jspecify.annotations.NullMarked;
