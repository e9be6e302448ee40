package io.redpoll.node.security;

import io.redpoll.node.command.Command;
import io.redpoll.node.command.Group;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The databases that a user may work in, as Valkey's rules `db=0,3`, `alldbs` and `resetdbs` say. Immutable.
final class DatabaseRules {
    static final DatabaseRules NONE = new DatabaseRules(Set.of());
    static final DatabaseRules EVERYTHING = new DatabaseRules(null);

    /// The heap size of a boxed number in a set.
    private static final long HEAP_BYTES_PER_DATABASE = 64;

    /// The allowed databases; null if all are allowed.
    private final @Nullable Set<Integer> allowedDatabases;

    private DatabaseRules(@Nullable Set<Integer> allowedDatabases) {
        this.allowedDatabases = allowedDatabases;
    }

    boolean allowsAll() {
        return allowedDatabases == null;
    }

    private boolean allowsDatabase(long database) {
        return allowedDatabases == null || (database == (int) database && allowedDatabases.contains((int) database));
    }

    /// Whether a command may run. The user needs access to the databases that the arguments name and, if the command
    /// works on data, to the selected database.
    boolean allowsCall(Command command, Arguments call, int selectedDatabase) {
        if (allowedDatabases == null) {
            return true;
        }
        boolean usesSelectedDatabase =
                command.isRead || command.isWrite || command.hasKeys() || command.group() == Group.SCRIPTING;
        return switch (command.name) {
            case "select" -> allowsDatabase(call.at(1));
            case "flushall" -> false;
            case "swapdb" -> allowsDatabase(call.at(1)) && allowsDatabase(call.at(2));
            case "move" -> allowsDatabase(selectedDatabase) && allowsDatabase(call.at(2));
            case "copy" -> allowsDatabase(selectedDatabase) && allowsCopyTarget(call);
            default -> !usesSelectedDatabase || allowsDatabase(selectedDatabase);
        };
    }

    /// The reason for a call that is not allowed. It names the database if an argument does, else the command.
    Denial denialOf(Command command, Arguments call, int selectedDatabase) {
        int index = switch (command.name) {
            case "select" -> 1;
            case "swapdb" -> allowsDatabase(call.at(1)) ? 2 : 1;
            case "move" -> allowsDatabase(selectedDatabase) ? 2 : 0;
            default -> 0;
        };
        return index == 0
                ? new Denial(Denial.Reason.DATABASE, command.name, 0)
                : Denial.of(Denial.Reason.DATABASE, call.at(index), index);
    }

    /// An argument that is not a number is allowed here, because the command itself refuses it.
    private boolean allowsDatabase(Slice database) {
        return !database.isLong() || allowsDatabase(database.toLong());
    }

    private boolean allowsCopyTarget(Arguments call) {
        for (int i = 3; i + 1 < call.count(); i++) {
            if (call.at(i).is("DB") && !allowsDatabase(call.at(i + 1))) {
                return false;
            }
        }
        return true;
    }

    /// Parses a rule with databases, which replaces the previous one.
    ///
    /// @param commaSeparatedNumbers the database numbers, separated by commas
    static DatabaseRules parse(String commaSeparatedNumbers) throws RuleException {
        var allowedDatabases = new TreeSet<Integer>();
        for (var number : commaSeparatedNumbers.split(",", -1)) {
            if (!number.matches("-?\\d{1,18}")) {
                throw RuleException.syntaxError();
            }
            if (Long.parseLong(number) < 0 || Long.parseLong(number) > Integer.MAX_VALUE) {
                throw new RuleException("The provided database ID is out of range");
            }
            allowedDatabases.add(Integer.parseInt(number));
        }
        return new DatabaseRules(allowedDatabases);
    }

    /// An estimate of the heap that the rules take.
    long heapBytes() {
        return allowedDatabases == null ? 0 : HEAP_BYTES_PER_DATABASE * allowedDatabases.size();
    }

    /// The format of ACL LIST.
    @Override
    public String toString() {
        if (allowedDatabases == null) {
            return "alldbs";
        }
        return allowedDatabases.isEmpty()
                ? "resetdbs"
                : allowedDatabases.stream().map(String::valueOf).collect(Collectors.joining(",", "db=", ""));
    }
}
