package io.redpoll.node.metrics;

/// A section of INFO. Each package provides its own; the server combines them.
public interface InfoSection {
    /// The title as clients see it, such as `Replication`. INFO finds the section by this name, ignoring case.
    String title();

    /// Writes the section's lines, in Redis's order and with Redis's names if they exist.
    void writeFields(InfoLines to);

    /// Whether INFO without arguments includes it.
    default boolean isShownByDefault() {
        return true;
    }
}
