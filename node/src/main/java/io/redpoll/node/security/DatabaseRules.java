package io.redpoll.node.security;

import io.redpoll.node.command.Command;
import io.redpoll.node.command.Group;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The databases that a user may work in, as Valkey's rules `db=0,3`, `alldbs` and `resetdbs` say. Immutable.
final class DatabaseRules {
    static final DatabaseRules NONE = new DatabaseRules(Set.of());
    static final DatabaseRules EVERYTHING = new DatabaseRules(null);

    /// The heap size of a boxed number in a set.
    private static final long HEAP_BYTES_PER_DATABASE = 64;

    /// The allowed databases; null if all are allowed.
    private final @Nullable Set<Integer> databases;

    private DatabaseRules(@Nullable Set<Integer> databases) {
        this.databases = databases;
    }

    boolean allowsAll() {
        return databases == null;
    }

    private boolean allowsDatabase(long database) {
        return databases == null || (database == (int) database && databases.contains((int) database));
    }

    /// Whether a command may run. The user needs access to the databases that the arguments name and, if the command
    /// works on data, to the selected database.
    boolean allowsCall(Command command, Arguments call, int selectedDatabase) {
        if (databases == null) {
            return true;
        }
        boolean usesSelected =
                command.isRead || command.isWrite || command.hasKeys() || command.group() == Group.SCRIPTING;
        return switch (command.name) {
            case "select" -> allowsDatabase(call.at(1));
            case "flushall" -> false;
            case "swapdb" -> allowsDatabase(call.at(1)) && allowsDatabase(call.at(2));
            case "move" -> allowsDatabase(selectedDatabase) && allowsDatabase(call.at(2));
            case "copy" -> allowsDatabase(selectedDatabase) && allowsCopyTarget(call);
            default -> !usesSelected || allowsDatabase(selectedDatabase);
        };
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
    /// @param numbers the database numbers, separated by commas
    static DatabaseRules parse(String numbers) throws RuleException {
        var databases = new LinkedHashSet<Integer>();
        for (var number : numbers.split(",", -1)) {
            if (!number.matches("\\d{1,9}")) {
                throw RuleException.syntaxError();
            }
            databases.add(Integer.parseInt(number));
        }
        return new DatabaseRules(databases);
    }

    /// An estimate of the heap that the rules take.
    long heapBytes() {
        return databases == null ? 0 : HEAP_BYTES_PER_DATABASE * databases.size();
    }

    /// The format of ACL GETUSER.
    @Override
    public String toString() {
        if (databases == null) {
            return "alldbs";
        }
        return databases.isEmpty()
                ? "resetdbs"
                : databases.stream().map(String::valueOf).collect(Collectors.joining(",", "db=", ""));
    }
}
