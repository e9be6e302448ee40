package io.redpoll.sentinel.config;

import com.google.common.base.Ascii;
import io.redpoll.proto.rpc.Settings;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;

/// The directives for a master: the same words are used in `sentinel <directive> <master> <value>` and in SENTINEL SET.
public enum MasterSetting {
    QUORUM("quorum") {
        @Override
        void parseInto(Settings.Builder settings, String value) {
            settings.setQuorum(parsePositive(value));
        }
    },
    DOWN_AFTER("down-after-milliseconds") {
        @Override
        void parseInto(Settings.Builder settings, String value) {
            settings.setDownAfterMs(parsePositive(value));
        }
    },
    FAILOVER_TIMEOUT("failover-timeout") {
        @Override
        void parseInto(Settings.Builder settings, String value) {
            settings.setFailoverTimeoutMs(parsePositive(value));
        }
    },
    PARALLEL_SYNCS("parallel-syncs") {
        @Override
        void parseInto(Settings.Builder settings, String value) {
            settings.setParallelSyncs(parsePositive(value));
        }
    },
    AUTH_USER("auth-user") {
        @Override
        void parseInto(Settings.Builder settings, String value) {
            settings.setAuthUser(value);
        }
    },
    AUTH_PASS("auth-pass") {
        @Override
        void parseInto(Settings.Builder settings, String value) {
            if (!StandardCharsets.UTF_8.newEncoder().canEncode(value)) {
                throw new IllegalArgumentException("the state of the sentinels cannot keep these bytes");
            }
            settings.setAuthPass(value);
        }
    },
    CRASH_DETECTION("crash-detection") {
        @Override
        void parseInto(Settings.Builder settings, String value) {
            settings.setCrashDetection(
                    switch (Ascii.toLowerCase(value)) {
                        case "yes" -> Settings.Choice.YES;
                        case "no" -> Settings.Choice.NO;
                        default -> throw new IllegalArgumentException(value);
                    });
        }
    };

    /// Directives of Redis and Valkey that are accepted without an effect.
    private static final Set<String> IGNORED_DIRECTIVES =
            Set.of("master-reboot-down-after-period", "primary-reboot-down-after-period");

    private final String directiveName;

    MasterSetting(String directiveName) {
        this.directiveName = directiveName;
    }

    /// @throws IllegalArgumentException if the value is not valid
    abstract void parseInto(Settings.Builder settings, String value);

    /// The value as it is written in a file; empty if it is not set.
    String formatValue(Settings settings) {
        return switch (this) {
            case QUORUM -> formatIfPositive(settings.getQuorum());
            case DOWN_AFTER -> formatIfPositive(settings.getDownAfterMs());
            case FAILOVER_TIMEOUT -> formatIfPositive(settings.getFailoverTimeoutMs());
            case PARALLEL_SYNCS -> formatIfPositive(settings.getParallelSyncs());
            case AUTH_USER -> settings.getAuthUser();
            case AUTH_PASS -> settings.getAuthPass();
            case CRASH_DETECTION ->
                switch (settings.getCrashDetection()) {
                    case YES -> "yes";
                    case NO -> "no";
                    case DEFAULT, UNRECOGNIZED -> "";
                };
        };
    }

    private static String formatIfPositive(int number) {
        return number <= 0 ? "" : Integer.toString(number);
    }

    String directiveName() {
        return directiveName;
    }

    public static Optional<MasterSetting> of(String directive) {
        var lowerCaseDirective = Ascii.toLowerCase(directive);
        for (var setting : values()) {
            if (setting.directiveName.equals(lowerCaseDirective)) {
                return Optional.of(setting);
            }
        }
        return Optional.empty();
    }

    public static boolean isIgnored(String directive) {
        return IGNORED_DIRECTIVES.contains(Ascii.toLowerCase(directive));
    }

    /// Sets the directive if the value is valid.
    ///
    /// @return whether the value was valid
    public boolean setIfValid(Settings.Builder settings, String value) {
        try {
            parseInto(settings, value);
            return true;
        } catch (IllegalArgumentException invalid) {
            return false;
        }
    }

    private static int parsePositive(String text) {
        int value = Integer.parseInt(text);
        if (value <= 0) {
            throw new IllegalArgumentException(text);
        }
        return value;
    }
}
