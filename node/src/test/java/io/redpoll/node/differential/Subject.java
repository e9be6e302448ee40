package io.redpoll.node.differential;

import java.util.List;

/// What a batch of random steps is about. With few types in a batch, its commands work on each other's results.
///
/// @param groups groups of the command reference
/// @param waitsForSeveralKeys whether a blocked client may wait for several keys. A real server runs the whole command
///     of a client again to serve it, while a node looks only at the key that woke it. The results are equal if keys
///     become ready one at a time and keep their types. So such a batch has no transactions, no blocked moves and no
///     generic commands.
record Subject(List<String> groups, boolean waitsForSeveralKeys) {
    /// Geo commands and HyperLogLogs are kept apart from the commands that can damage their values, because no server
    /// defines what happens then.
    static final List<Subject> ALL = List.of(
            of("string", "bitmap"),
            of("list"),
            of("stream"),
            of("set", "sorted-set"),
            of("hash"),
            of("array"),
            of("geo", "hyperloglog"),
            of("string", "list", "set", "sorted-set", "hash", "stream"),
            new Subject(List.of("list", "sorted-set"), true),
            new Subject(List.of("stream"), true));

    /// The groups with `+` between them, such as `set+sorted-set`.
    String name() {
        return String.join("+", groups);
    }

    private static Subject of(String... groups) {
        return new Subject(List.of(groups), false);
    }
}
