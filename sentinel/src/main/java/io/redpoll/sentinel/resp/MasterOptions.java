package io.redpoll.sentinel.resp;

import io.redpoll.node.command.Call;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.LosslessUtf8;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.sentinel.config.LocalSettings;
import io.redpoll.sentinel.config.MasterSetting;
import io.redpoll.sentinel.config.Script;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// The options of SENTINEL SET.
///
/// @param settings those for the whole group
/// @param scriptPaths those for this sentinel; an empty path removes a script
/// @param renamedCommands the new names of commands, for this sentinel
record MasterOptions(Settings settings, Map<Script, String> scriptPaths, Map<String, String> renamedCommands) {
    /// @throws CommandException if an option is not valid
    static MasterOptions parse(Call call, LocalSettings localSettings) {
        var settings = Settings.newBuilder();
        var scriptPaths = new EnumMap<Script, String>(Script.class);
        var renamedCommands = new LinkedHashMap<String, String>();
        int optionIndex = 3;
        while (optionIndex < call.count()) {
            var option = call.at(optionIndex).toString();
            var setting = MasterSetting.of(option);
            var script = Script.of(option);
            boolean isRename = call.at(optionIndex).is("RENAME-COMMAND");
            boolean isKnown = setting.isPresent() || script.isPresent() || isRename || MasterSetting.isIgnored(option);
            int nextOptionIndex = optionIndex + (isRename ? 3 : 2);
            if (!isKnown || nextOptionIndex > call.count()) {
                throw CommandException.error("Unknown option or number of arguments for SENTINEL SET '" + option + "'");
            }
            var value = call.at(optionIndex + 1).toString();
            if (setting.equals(Optional.of(MasterSetting.AUTH_PASS))) {
                call.markSecret(optionIndex + 1);
                value = LosslessUtf8.decode(call.at(optionIndex + 1).toBytes());
            }
            if (setting.isPresent() && !setting.get().setIfValid(settings, value)) {
                throw CommandException.error("Invalid argument '" + value + "' for SENTINEL SET '" + option + "'");
            }
            if (script.isPresent()) {
                scriptPaths.put(script.get(), checkedScriptPath(script.get(), value, localSettings));
            }
            if (isRename) {
                renamedCommands.put(value, call.at(optionIndex + 2).toString());
            }
            optionIndex = nextOptionIndex;
        }
        return new MasterOptions(settings.build(), scriptPaths, renamedCommands);
    }

    /// Applies the options that belong to this sentinel.
    void applyLocalOptions(String masterName, LocalSettings localSettings) {
        try {
            localSettings.setScriptsAndRenames(masterName, scriptPaths, renamedCommands);
        } catch (ConfigException refused) {
            throw CommandException.error(refused.reason());
        }
    }

    private static String checkedScriptPath(Script kind, String path, LocalSettings localSettings) {
        try {
            localSettings.requireScriptMayBeSet(kind, path);
            return path;
        } catch (ConfigException refused) {
            throw CommandException.error(refused.reason());
        }
    }
}
