package io.redpoll.node.regex;

import io.redpoll.platform.bytes.Slice;

/// A condition on the position between two bytes.
enum Anchor {
    TEXT_START,
    TEXT_END,
    WORD_START,
    WORD_END,
    WORD_BOUNDARY,
    NO_WORD_BOUNDARY;

    boolean holdsAt(Slice text, int position) {
        boolean isAtEdge = position == 0 || position == text.length();
        return switch (this) {
            case TEXT_START -> position == 0;
            case TEXT_END -> position == text.length();
            case WORD_START -> !isWordByte(text, position - 1) && isWordByte(text, position);
            case WORD_END -> isWordByte(text, position - 1) && !isWordByte(text, position);
            // As in Redis, both ends of the text are boundaries, even without a word.
            case WORD_BOUNDARY -> isAtEdge || isWordByte(text, position - 1) != isWordByte(text, position);
            case NO_WORD_BOUNDARY -> !WORD_BOUNDARY.holdsAt(text, position);
        };
    }

    private static boolean isWordByte(Slice text, int position) {
        return position >= 0 && position < text.length() && ByteClasses.isWordByte(text.at(position) & 0xff);
    }
}
