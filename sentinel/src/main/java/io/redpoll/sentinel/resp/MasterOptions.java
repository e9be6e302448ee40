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
/// @param scripts those for this sentinel; an empty path removes a script
/// @param renamedCommands the new names of commands, for this sentinel
record MasterOptions(Settings settings, Map<Script, String> scripts, Map<String, String> renamedCommands) {
    /// @throws CommandException if an option is not valid
    static MasterOptions parse(Call call, LocalSettings local) {
        var settings = Settings.newBuilder();
        var scripts = new EnumMap<Script, String>(Script.class);
        var renamed = new LinkedHashMap<String, String>();
        int next = 3;
        while (next < call.count()) {
            var option = call.at(next).toString();
            var setting = MasterSetting.of(option);
            var script = Script.of(option);
            boolean isRename = call.at(next).is("RENAME-COMMAND");
            boolean isKnown = setting.isPresent() || script.isPresent() || isRename || MasterSetting.isIgnored(option);
            int end = next + (isRename ? 3 : 2);
            if (!isKnown || end > call.count()) {
                throw CommandException.error("Unknown option or number of arguments for SENTINEL SET '" + option + "'");
            }
            var value = call.at(next + 1).toString();
            if (setting.equals(Optional.of(MasterSetting.AUTH_PASS))) {
                call.markSecret(next + 1);
                value = LosslessUtf8.decode(call.at(next + 1).toBytes());
            }
            if (setting.isPresent() && !setting.get().setIfValid(settings, value)) {
                throw CommandException.error("Invalid argument '" + value + "' for SENTINEL SET '" + option + "'");
            }
            if (script.isPresent()) {
                scripts.put(script.get(), checkedScriptPath(script.get(), value, local));
            }
            if (isRename) {
                renamed.put(value, call.at(next + 2).toString());
            }
            next = end;
        }
        return new MasterOptions(settings.build(), scripts, renamed);
    }

    /// Applies the options that belong to this sentinel.
    void applyLocalOptions(String master, LocalSettings local) {
        try {
            local.setScriptsAndRenames(master, scripts, renamedCommands);
        } catch (ConfigException refused) {
            throw CommandException.error(refused.reason());
        }
    }

    private static String checkedScriptPath(Script kind, String path, LocalSettings local) {
        try {
            local.requireScriptMayBeSet(kind, path);
            return path;
        } catch (ConfigException refused) {
            throw CommandException.error(refused.reason());
        }
    }
}
