package io.redpoll.node.security;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Families;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// No user is saved in a form that would keep the process from starting.
class SavedUsersTest {
    private static final CommandTable TABLE = Families.table();

    private final Users users = new Users(new AclLog(() -> 0, _ -> "", Clock.SYSTEM, new AuditLog()), () -> false);

    @Test
    void patternsThatTogetherMatchAllKeysAreLoaded() {
        users.applyRules("u", List.of("%W~*", "~a", "%R~*"), TABLE);
        assertLoads();
    }

    @Test
    void binaryNamesDoNotBecomeDuplicates() {
        users.applyRules(Character.toString(0xfe), List.of(), TABLE);
        users.applyRules(Character.toString(0xff), List.of(), TABLE);
        assertLoads();
    }

    @Test
    void binaryNamesAndPatternsAreKept() {
        users.applyRules("\376", List.of("~\377*", "&\303\244\303"), TABLE);
        var before = users.all().toString();

        assertLoads();

        assertEquals(before, users.all().toString());
    }

    @Test
    void revokedFirstArgumentsCountTowardsTheLimit() {
        users.applyRules(
                "u", IntStream.range(0, 1000).mapToObj(i -> "+get|" + i).toList(), TABLE);
        assertThrows(CommandException.class, () -> users.applyRules("u", List.of("-@fast", "+get|x", "-@fast"), TABLE));
        assertLoads();
    }

    @Test
    void aclFileRefusesAnEmptyName(@TempDir Path directory) {
        users.applyRules("", List.of(), TABLE);
        assertThrows(IOException.class, () -> new AclFile(directory.resolve("users.acl")).write(users.all()));
    }

    private void assertLoads() {
        assertDoesNotThrow(() -> users.replaceAll(Users.toLatin1Lines(users.configLines()), TABLE));
    }
}
