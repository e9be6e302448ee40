package io.redpoll.sentinel.config;

import java.util.Arrays;
import java.util.Optional;

/// The kinds of programs that a sentinel runs for a master.
public enum Script {
    /// Runs for each important event.
    NOTIFICATION("notification-script", "Notification script"),

    /// Runs after a failover.
    CLIENT_RECONFIG("client-reconfig-script", "Client reconfiguration script");

    private final String directive;
    private final String displayName;

    Script(String directive, String displayName) {
        this.directive = directive;
        this.displayName = displayName;
    }

    public static Optional<Script> of(String directive) {
        return Arrays.stream(values())
                .filter(script -> script.directive.equalsIgnoreCase(directive))
                .findFirst();
    }

    public String directive() {
        return directive;
    }

    /// Redis's error for a file that cannot be run.
    String notExecutableMessage() {
        return displayName + " seems non existing or non executable";
    }
}
