package io.redpoll.node.command;

/// The positions of keys in a call: one of the key specifications that COMMAND INFO lists.
sealed interface KeySpec {
    /// The keys in a fixed range of positions.
    ///
    /// @param firstKeyIndex the index of the first key; the command name has index 0
    /// @param lastKeyOffset the index of the last key, relative to `firstKeyIndex`; if negative, from the end: −1
    ///     is the last argument
    record Range(int firstKeyIndex, int lastKeyOffset, int keyStep) implements KeySpec {}

    /// The keys that follow an argument with their number, such as `numkeys`.
    ///
    /// @param numkeysIndex the index of the argument that holds the number of keys
    /// @param keyStep the distance from key to key: 2 if each key is followed by a value
    record Counted(int numkeysIndex, int keyStep) implements KeySpec {
        Counted(int numkeysIndex) {
            this(numkeysIndex, 1);
        }
    }

    /// One key, right after a keyword.
    ///
    /// @param searchStartIndex the index of the argument at which the search for the keyword starts
    record Behind(String keyword, int searchStartIndex) implements KeySpec {}

    /// Keys are the first half of the arguments after a word.
    ///
    /// @param searchStartIndex index of the first argument that may be the word
    record HalfAfter(String keyword, int searchStartIndex) implements KeySpec {}

    /// Keys are all arguments after a word. The word is searched from the end, as in MIGRATE.
    record Rest(String keyword) implements KeySpec {}

    /// Only the command's own method can find the keys.
    record Unknown() implements KeySpec {}

    /// Whether the specification names exactly the keys that the command uses. Inexact specifications only help clients
    /// to find most keys, because the value of an option may look like the keyword.
    default boolean locatesKeysByItself() {
        return this instanceof Range || this instanceof Counted;
    }
}
