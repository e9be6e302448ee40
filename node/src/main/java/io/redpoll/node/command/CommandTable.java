package io.redpoll.node.command;

import com.google.common.base.Ascii;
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
    private final NameTable<Command> byOriginalName;
    private final Map<String, Command> renamedByNewName = new HashMap<>();
    private final List<Command> topLevelCommands;
    private final NameTable<Command> notRenamedByName;
    private final Map<String, Command> byFullName = new HashMap<>();

    private CommandTable(List<Command> allCommands, Map<String, String> newNames) {
        this.allCommands = List.copyOf(allCommands);
        allCommands.forEach(command -> byFullName.put(command.name, command));
        attachSubcommands();
        var declared = allCommands.stream()
                .filter(command -> command.name.indexOf('|') < 0)
                .toList();
        var known = indexByClientName(declared, newNames);
        var unchanged = declared.stream()
                .filter(command -> known.get(command.name) == command)
                .toList();
        var offered = Set.copyOf(known.values());
        byOriginalName = new NameTable<>(declared, Command::simpleName);
        notRenamedByName = newNames.isEmpty() ? byOriginalName : new NameTable<>(unchanged, Command::simpleName);
        topLevelCommands = declared.stream().filter(offered::contains).toList();
        declared.stream().filter(command -> !offered.contains(command)).forEach(this::removeFromIndex);
        known.forEach((name, command) -> {
            if (!name.equals(command.name)) {
                renamedByNewName.put(name, command);
                command.markRenamed();
            }
        });
    }

    /// The commands by the names that clients use; without those that are disabled.
    private static Map<String, Command> indexByClientName(List<Command> declared, Map<String, String> newNames) {
        var known = new HashMap<String, Command>();
        declared.forEach(command -> known.put(command.name, command));
        newNames.forEach((oldName, newName) -> {
            var command = known.remove(Ascii.toLowerCase(oldName));
            if (command == null) {
                throw new IllegalArgumentException("No such command in rename-command: " + oldName);
            }
            if (!newName.isEmpty() && known.putIfAbsent(Ascii.toLowerCase(newName), command) != null) {
                throw new IllegalArgumentException("Target command name already exists: " + newName);
            }
        });
        return known;
    }

    /// Collects the [Command] fields of the families.
    ///
    /// @throws IllegalArgumentException if a name is declared twice or a subcommand has no container
    public static CommandTable of(Family... families) {
        return of(List.of(families), Map.of());
    }

    /// Collects the [Command] fields of the families, and renames commands for clients (`rename-command`). The
    /// journal keeps the declared names.
    ///
    /// @param newNames the new name for each declared name; an empty new name disables the command
    /// @throws IllegalArgumentException if a declaration is invalid, an old name unknown, or a new name taken
    public static CommandTable of(List<Family> families, Map<String, String> newNames) {
        var found = new ArrayList<Command>();
        for (var family : families) {
            for (var command : declaredBy(family)) {
                command.assignIdAndGroup(-1, family.group());
                found.add(command);
            }
        }
        found.sort(Comparator.comparing(command -> command.name));
        for (int id = 0; id < found.size(); id++) {
            found.get(id).assignIdAndGroup(id, found.get(id).group());
        }
        return new CommandTable(found, newNames);
    }

    private static List<Command> declaredBy(Family family) {
        if (family instanceof Family.Without(var whole, var names)) {
            return declaredBy(whole).stream()
                    .filter(command -> !names.contains(command.name))
                    .toList();
        }
        var found = new ArrayList<Command>();
        for (var field : family.getClass().getDeclaredFields()) {
            if (field.getType() != Command.class) {
                continue;
            }
            try {
                field.setAccessible(true);
                found.add((Command) field.get(family));
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("cannot read " + field, e);
            }
        }
        return List.copyOf(found);
    }

    private void attachSubcommands() {
        var childrenByContainer = new HashMap<String, List<Command>>();
        for (var command : allCommands) {
            int bar = command.name.indexOf('|');
            if (bar >= 0) {
                childrenByContainer
                        .computeIfAbsent(command.name.substring(0, bar), name -> new ArrayList<>())
                        .add(command);
            }
        }
        childrenByContainer.forEach((name, children) -> {
            var container = byFullName.get(name);
            if (container == null) {
                throw new IllegalArgumentException(children.getFirst().name + " has no container: declare " + name);
            }
            container.setSubcommands(List.copyOf(children));
        });
    }

    private void removeFromIndex(Command command) {
        byFullName.remove(command.name);
        command.subcommands().forEach(this::removeFromIndex);
    }

    /// The command that clients call by this name, ignoring case, or null. For a command with subcommands, this is the
    /// container: see [Command#subcommand].
    public @Nullable Command find(Slice name) {
        var found = notRenamedByName.find(name);
        return found != null || renamedByNewName.isEmpty() || name.length() > Slice.TEXT_BYTES_MAX
                ? found
                : renamedByNewName.get(Ascii.toLowerCase(name.toString()));
    }

    /// The command with this original name. `rename-command` changes only the name that clients use, not the one
    /// in the journal.
    public @Nullable Command findByOriginalName(Slice name) {
        return byOriginalName.find(name);
    }

    /// The command with that full name in any case, `config|get` for a subcommand, or null.
    public @Nullable Command find(String name) {
        return byFullName.get(Ascii.toLowerCase(name));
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
