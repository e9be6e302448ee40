package io.redpoll.node.config;

import java.util.List;
import java.util.stream.Stream;

/// Settings for passwords and for commands that are off by default.
///
/// @param passwords `requirepass` and `second-password`: either of them logs a client in as the default user; if empty,
///     no password is needed
/// @param debugCommandAccess `enable-debug-command`: which clients may use DEBUG
public record SecurityConfig(List<String> passwords, ProtectedCommandAccess debugCommandAccess) {
    static final Settings ALL = new Settings();
    static final Setting<String> REQUIREPASS = ALL.text("requirepass", "");
    static final Setting<String> SECOND_PASSWORD = ALL.text("second-password", "");

    static final Setting<ProtectedCommandAccess> ENABLE_DEBUG_COMMAND = ALL.choice(
                    "enable-debug-command", ProtectedCommandAccess.class, ProtectedCommandAccess.NO)
            .immutable();

    public SecurityConfig {
        passwords = List.copyOf(passwords);
    }

    /// The settings as they are now.
    public static SecurityConfig of(Config config) {
        return new SecurityConfig(
                nonEmptyPasswords(config.get(REQUIREPASS), config.get(SECOND_PASSWORD)),
                config.get(ENABLE_DEBUG_COMMAND));
    }

    /// The passwords that are not empty.
    public static List<String> nonEmptyPasswords(String first, String second) {
        return Stream.of(first, second).filter(password -> !password.isEmpty()).toList();
    }

    /// Omits the passwords.
    @Override
    public String toString() {
        return "SecurityConfig[passwords=" + passwords.size() + ", debug=" + debugCommandAccess + "]";
    }
}
