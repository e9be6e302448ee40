package io.redpoll.node.command;

import com.google.common.base.Ascii;
import io.redpoll.node.error.CommandException;
import java.util.ArrayList;
import java.util.List;

/// The flags that a script or a function declares (Redis's documentation of scripts, "Script flags").
///
/// @param areFlagsDeclared whether flags are declared at all. A script that does not begin with `#!lua` behaves as it
///     did before Redis 7
public record ScriptFlags(
        boolean areFlagsDeclared,
        boolean noWrites,
        boolean allowOom,
        boolean allowStale,
        boolean noCluster,
        boolean allowCrossSlotKeys) {
    /// The most parts into which a script's first line or its list of flags is split. The rest stays in the last part,
    /// which is then invalid.
    public static final int SHEBANG_WORDS_MAX = 256;

    /// The flags of a script without a first line `#!lua`.
    public static final ScriptFlags UNDECLARED = new ScriptFlags(false, false, true, true, false, true);
    /// The flags of a script or function that has a declaration without flags.
    public static final ScriptFlags DECLARED_WITHOUT_FLAGS = new ScriptFlags(true, false, false, false, false, false);

    /// Returns a copy with one more flag, given by its name, such as `no-writes`.
    ///
    /// @throws IllegalArgumentException if there is no such flag
    public ScriptFlags withFlag(String flagName) {
        return switch (flagName) {
            case "no-writes" ->
                new ScriptFlags(areFlagsDeclared, true, allowOom, allowStale, noCluster, allowCrossSlotKeys);
            case "allow-oom" ->
                new ScriptFlags(areFlagsDeclared, noWrites, true, allowStale, noCluster, allowCrossSlotKeys);
            case "allow-stale" ->
                new ScriptFlags(areFlagsDeclared, noWrites, allowOom, true, noCluster, allowCrossSlotKeys);
            case "no-cluster" ->
                new ScriptFlags(areFlagsDeclared, noWrites, allowOom, allowStale, true, allowCrossSlotKeys);
            case "allow-cross-slot-keys" ->
                new ScriptFlags(areFlagsDeclared, noWrites, allowOom, allowStale, noCluster, true);
            default -> throw new IllegalArgumentException(flagName);
        };
    }

    /// The words that were given, as FUNCTION LIST shows them.
    public List<String> flagNames() {
        var names = new ArrayList<String>();
        if (noWrites) {
            names.add("no-writes");
        }
        if (allowOom) {
            names.add("allow-oom");
        }
        if (allowStale) {
            names.add("allow-stale");
        }
        if (noCluster) {
            names.add("no-cluster");
        }
        if (allowCrossSlotKeys) {
            names.add("allow-cross-slot-keys");
        }
        return names;
    }

    /// Reads the first line of a script, which begins with `#!`.
    ///
    /// @throws CommandException if it names another engine or an unknown flag
    public static ScriptFlags parseShebang(String line) {
        var words = line.substring(2).stripTrailing().split("[ \\t\\r]+", SHEBANG_WORDS_MAX);
        if (!Ascii.toLowerCase(words[0]).equals("lua")) {
            throw CommandException.error("Unexpected engine in script shebang: #!" + words[0]);
        }
        var flags = DECLARED_WITHOUT_FLAGS;
        for (int i = 1; i < words.length; i++) {
            if (!words[i].startsWith("flags=")) {
                throw CommandException.error("Unknown lua shebang option: " + words[i]);
            }
            if (words[i].equals("flags=")) {
                continue;
            }
            for (var flagName : words[i].substring("flags=".length()).split(",", SHEBANG_WORDS_MAX)) {
                try {
                    flags = flags.withFlag(flagName);
                } catch (IllegalArgumentException unknown) {
                    throw CommandException.error("Unexpected flag in script shebang: " + flagName);
                }
            }
        }
        return flags;
    }
}
