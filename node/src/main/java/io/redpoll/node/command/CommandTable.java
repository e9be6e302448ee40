package io.redpoll.node.command;

import com.google.common.base.Ascii;
import io.redpoll.node.config.Dialect;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// All commands of a process, by name and by number. Immutable; shared by all threads.
public final class CommandTable {
    private final List<Command> allCommands;
    private final NameTable<Command> commandsByOriginalName;
    private final Map<String, Command> renamedCommandsByNewName = new HashMap<>();
    private final List<Command> topLevelCommands;
    private final NameTable<Command> unrenamedCommandsByName;
    private final Map<String, Command> commandsByFullName = new HashMap<>();

    private CommandTable(List<Command> allCommands, Map<String, String> newNameByOldName) {
        this.allCommands = List.copyOf(allCommands);
        allCommands.forEach(command -> commandsByFullName.put(command.name, command));
        attachSubcommands();
        var declaredTopLevel = allCommands.stream()
                .filter(command -> command.name.indexOf('|') < 0)
                .toList();
        var commandByClientName = indexByClientName(declaredTopLevel, newNameByOldName);
        var unrenamedCommands = declaredTopLevel.stream()
                .filter(command -> commandByClientName.get(command.name) == command)
                .toList();
        var enabledCommands = Set.copyOf(commandByClientName.values());
        commandsByOriginalName = new NameTable<>(declaredTopLevel, Command::nameWithoutContainer);
        unrenamedCommandsByName = newNameByOldName.isEmpty()
                ? commandsByOriginalName
                : new NameTable<>(unrenamedCommands, Command::nameWithoutContainer);
        topLevelCommands =
                declaredTopLevel.stream().filter(enabledCommands::contains).toList();
        declaredTopLevel.stream()
                .filter(command -> !enabledCommands.contains(command))
                .forEach(this::removeFromFullNameIndex);
        commandByClientName.forEach((name, command) -> {
            if (!name.equals(command.name)) {
                renamedCommandsByNewName.put(name, command);
                command.markRenamed();
            }
        });
    }

    /// The commands by the names that clients use; without those that are disabled.
    private static Map<String, Command> indexByClientName(
            List<Command> declaredTopLevel, Map<String, String> newNameByOldName) {
        var commandByClientName = new HashMap<String, Command>();
        declaredTopLevel.forEach(command -> commandByClientName.put(command.name, command));
        newNameByOldName.forEach((oldName, newName) -> {
            var command = commandByClientName.remove(Ascii.toLowerCase(oldName));
            if (command == null) {
                throw new IllegalArgumentException("No such command in rename-command: " + oldName);
            }
            if (!newName.isEmpty() && commandByClientName.putIfAbsent(Ascii.toLowerCase(newName), command) != null) {
                throw new IllegalArgumentException("Target command name already exists: " + newName);
            }
        });
        return commandByClientName;
    }

    /// Collects the [Command] fields of the families.
    ///
    /// @throws IllegalArgumentException if a name is declared twice or a subcommand has no container
    public static CommandTable of(Family... families) {
        return of(List.of(families), Map.of(), Dialect.COMMON);
    }

    /// Collects the [Command] fields of the families, and renames commands for clients (`rename-command`). The
    /// journal keeps the declared names.
    ///
    /// @param newNameByOldName the new name for each declared name; an empty new name disables the command
    /// @throws IllegalArgumentException if a declaration is invalid, an old name unknown, or a new name taken
    public static CommandTable of(List<Family> families, Map<String, String> newNameByOldName, Dialect dialect) {
        var adjustments = new DialectAdjustments(dialect);
        var commands = new ArrayList<Command>();
        for (var family : families) {
            for (var declared : commandsDeclaredBy(family)) {
                var command = adjustments.applyTo(declared);
                command.assignIdAndGroup(-1, family.group());
                commands.add(command);
            }
        }
        commands.sort(Comparator.comparing(command -> command.name));
        for (int id = 0; id < commands.size(); id++) {
            commands.get(id).assignIdAndGroup(id, commands.get(id).group());
        }
        return new CommandTable(commands, newNameByOldName);
    }

    private static List<Command> commandsDeclaredBy(Family family) {
        if (family instanceof Family.Without(var whole, var names)) {
            return commandsDeclaredBy(whole).stream()
                    .filter(command -> !names.contains(command.name))
                    .toList();
        }
        var commands = new ArrayList<Command>();
        for (var field : family.getClass().getDeclaredFields()) {
            if (field.getType() != Command.class) {
                continue;
            }
            try {
                field.setAccessible(true);
                commands.add((Command) field.get(family));
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("cannot read " + field, e);
            }
        }
        return List.copyOf(commands);
    }

    private void attachSubcommands() {
        var childrenByContainer = new HashMap<String, List<Command>>();
        for (var command : allCommands) {
            int separatorIndex = command.name.indexOf('|');
            if (separatorIndex >= 0) {
                childrenByContainer
                        .computeIfAbsent(command.name.substring(0, separatorIndex), name -> new ArrayList<>())
                        .add(command);
            }
        }
        childrenByContainer.forEach((name, children) -> {
            var container = commandsByFullName.get(name);
            if (container == null) {
                throw new IllegalArgumentException(children.getFirst().name + " has no container: declare " + name);
            }
            container.setSubcommands(List.copyOf(children));
        });
    }

    private void removeFromFullNameIndex(Command command) {
        commandsByFullName.remove(command.name);
        command.subcommands().forEach(this::removeFromFullNameIndex);
    }

    /// The command that clients call by this name, ignoring case, or null. For a command with subcommands, this is the
    /// container: see [Command#subcommand].
    public @Nullable Command find(Slice name) {
        var found = unrenamedCommandsByName.find(name);
        return found != null || renamedCommandsByNewName.isEmpty() || name.length() > Slice.TEXT_BYTES_MAX
                ? found
                : renamedCommandsByNewName.get(Ascii.toLowerCase(name.toString()));
    }

    /// The command with this original name. `rename-command` changes only the name that clients use, not the one
    /// in the journal.
    public @Nullable Command findByOriginalName(Slice name) {
        return commandsByOriginalName.find(name);
    }

    /// The command with that full name in any case, `config|get` for a subcommand, or null.
    public @Nullable Command find(String name) {
        return commandsByFullName.get(Ascii.toLowerCase(name));
    }

    /// The commands that are not subcommands, by name.
    public List<Command> topLevelCommands() {
        return topLevelCommands;
    }

    /// Commands and subcommands by name; the index of each is its id.
    public List<Command> allCommands() {
        return allCommands;
    }
}
