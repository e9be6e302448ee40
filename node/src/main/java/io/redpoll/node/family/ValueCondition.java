package io.redpoll.node.family;

import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.bytes.Xxh3;
import java.util.HexFormat;

/// The condition of a command that compares a string: with a value (IFEQ, IFNE) or by digest (IFDEQ, IFDNE).
enum ValueCondition {
    IFEQ,
    IFNE,
    IFDEQ,
    IFDNE;

    private static final ValueCondition[] ALL_CONDITIONS = values();
    private static final int DIGEST_LENGTH = 16;

    /// Returns the condition that a word names.
    ///
    /// @throws CommandException `errorIfUnknown`, if the word is not a condition
    static ValueCondition parse(Slice word, CommandException errorIfUnknown) {
        for (var condition : ALL_CONDITIONS) {
            if (word.is(condition.name())) {
                return condition;
            }
        }
        throw errorIfUnknown;
    }

    static boolean isConditionKeyword(Slice word) {
        for (var condition : ALL_CONDITIONS) {
            if (word.is(condition.name())) {
                return true;
            }
        }
        return false;
    }

    /// Whether the condition holds if the key does not exist.
    boolean holdsForMissingKey() {
        return this == IFNE || this == IFDNE;
    }

    /// Whether the condition holds for the key's current value.
    ///
    /// @param expected the value to compare with, or its digest in hexadecimal
    /// @throws CommandException if a digest does not have 16 digits
    boolean holds(Slice value, Slice expected) {
        return switch (this) {
            case IFEQ -> value.sameAs(expected);
            case IFNE -> !value.sameAs(expected);
            case IFDEQ -> matchesDigest(value, expected);
            case IFDNE -> !matchesDigest(value, expected);
        };
    }

    private static boolean matchesDigest(Slice value, Slice expectedDigest) {
        if (expectedDigest.length() != DIGEST_LENGTH) {
            throw CommandException.INVALID_DIGEST_LENGTH;
        }
        return expectedDigest.is(digest(value));
    }

    /// The digest of a value, as 16 hexadecimal digits.
    static String digest(Slice value) {
        return HexFormat.of().toHexDigits(Xxh3.of(value.address(), value.length()));
    }
}
