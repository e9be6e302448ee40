package io.redpoll.node.config;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableList;
import com.google.errorprone.annotations.Immutable;
import org.jspecify.annotations.Nullable;

/// A row of the kind [DialectTable.Kind#ERROR] or `BRAND`, with both texts split at their placeholders.
@Immutable
record ErrorWording(ImmutableList<String> ownParts, ImmutableList<String> dialectParts) {
    private static final Splitter AT_PLACEHOLDERS = Splitter.on("{}");

    static ErrorWording of(String ownText, String dialectText) {
        return new ErrorWording(
                ImmutableList.copyOf(AT_PLACEHOLDERS.split(ownText)),
                ImmutableList.copyOf(AT_PLACEHOLDERS.split(dialectText)));
    }

    /// The dialect's wording of an error, or null if this row is for another error.
    @Nullable
    String reword(String text) {
        if (!text.startsWith(ownParts.getFirst()) || !text.endsWith(ownParts.getLast())) {
            return null;
        }
        var reworded = new StringBuilder(dialectParts.getFirst());
        int position = ownParts.getFirst().length();
        for (int i = 1; i < ownParts.size(); i++) {
            var part = ownParts.get(i);
            int start = i == ownParts.size() - 1 ? text.length() - part.length() : text.indexOf(part, position);
            if (start < position) {
                return null;
            }
            if (i < dialectParts.size()) {
                reworded.append(text, position, start).append(dialectParts.get(i));
            }
            position = start + part.length();
        }
        return position == text.length() ? reworded.toString() : null;
    }
}
