package io.redpoll.node.config;

import java.util.logging.Level;

/// How much is logged: the values of `loglevel`.
public enum LogLevel {
    DEBUG,
    VERBOSE,
    NOTICE,
    WARNING,
    NOTHING;

    /// The lowest level that is logged.
    public Level lowestJavaLevel() {
        return switch (this) {
            case DEBUG -> Level.ALL;
            case VERBOSE -> Level.FINE;
            case NOTICE -> Level.INFO;
            case WARNING -> Level.WARNING;
            case NOTHING -> Level.OFF;
        };
    }
}
