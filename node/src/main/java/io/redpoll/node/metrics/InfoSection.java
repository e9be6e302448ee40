package io.redpoll.node.metrics;

import com.google.common.base.Ascii;

/// A section of INFO. Each package provides its own; the server combines them.
public interface InfoSection {
    /// The title as clients see it, such as `Replication`.
    String title();

    /// The argument of INFO that asks for this section, in lower case.
    default String name() {
        return Ascii.toLowerCase(title()).replace(" ", "");
    }

    /// Writes the section's lines, in Redis's order and with Redis's names if they exist.
    void writeFields(InfoLines to);

    /// Whether INFO without arguments includes it.
    default boolean isShownByDefault() {
        return true;
    }
}
