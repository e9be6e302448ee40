package io.redpoll.node.security;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Families;
import io.redpoll.node.config.ConfigWords;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UsersTest {
    private static final CommandTable TABLE = Families.table();

    private static final int ROUNDS = Tier.current().pick(5_000, 5_000, 500_000);

    private static final List<String> WORDS = List.of(
            "on",
            "off",
            "nopass",
            "resetpass",
            "reset",
            "clearselectors",
            "sanitize-payload",
            "skip-sanitize-payload",
            ">password",
            "<password",
            "#" + "0a".repeat(32),
            "!" + "0a".repeat(32),
            "#12",
            "+@all",
            "-@all",
            "+@read",
            "-@write",
            "+@nothing",
            "+get",
            "-get",
            "+config",
            "-config|get",
            "+config|get",
            "+select|0",
            "+get|a|b",
            "allcommands",
            "nocommands",
            "~*",
            "~a",
            "%R~a",
            "%W~a",
            "%RW~b",
            "%~x",
            "allkeys",
            "resetkeys",
            "&*",
            "&news:*",
            "allchannels",
            "resetchannels",
            "db=0",
            "db=1,2",
            "db=",
            "alldbs",
            "resetdbs",
            "(",
            ")",
            "()",
            "(+get",
            "~c)",
            "(+set ~d)",
            "");

    private final Users users =
            new Users(new AclLog(() -> 0, session -> "", Clock.SYSTEM, new AuditLog()), () -> false);

    private static String word(SplittableRandom random) {
        var word = WORDS.get(random.nextInt(WORDS.size()));
        if (random.nextInt(10) > 0 || word.isEmpty()) {
            return word;
        }
        var changed = new StringBuilder(word);
        changed.setCharAt(random.nextInt(word.length()), (char) random.nextInt(256));
        return changed.toString();
    }

    /// Any rules are either refused with an error for the client, or result in a user whose description creates the
    /// same user again.
    @Test
    void everyUserCanBeRecreatedFromItsDescription() {
        long seed = Seed.get();
        var random = new SplittableRandom(seed);
        int made = 0;
        for (int round = 0; round < ROUNDS; round++) {
            var rules = new ArrayList<String>();
            for (int i = random.nextInt(8); i >= 0; i--) {
                rules.add(word(random));
            }
            AclUser user;
            try {
                user = users.applyRules("user", rules, TABLE);
            } catch (CommandException refused) {
                continue;
            }
            made++;
            var described = user.nameAndRules();
            var words = List.of(described.split(" ", -1));
            var told = "seed " + seed + ": " + rules + " gives " + described;
            var copy = assertDoesNotThrow(
                    () -> users.applyRules("copy", with("reset", words.subList(1, words.size())), TABLE), told);
            assertEquals(described, "user" + copy.nameAndRules().substring("copy".length()), told);
        }
        System.out.println(ROUNDS + " lists of rules, of which " + made + " were right, seed " + seed);
        assertTrue(made > 0, "all rules are wrong");
    }

    @Test
    void rulesThatCannotBeSavedToAFileAreRefused() {
        for (var rule : List.of("+select|a b", "+select| ", "(+get ~a) ~b)")) {
            assertThrows(CommandException.class, () -> users.applyRules("user", List.of(rule), TABLE), rule);
        }
    }

    @Test
    void totalSizeOfAllRulesIsLimited() {
        var rules = List.of("~" + "x".repeat(4 << 20));
        int count = 0;
        CommandException refusal = null;
        while (refusal == null) {
            try {
                users.applyRules("user" + count, rules, TABLE);
                count++;
            } catch (CommandException e) {
                refusal = e;
            }
        }
        assertEquals("ERR There is no memory for more ACL rules", refusal.getMessage());
        assertTrue(count < 10, count + " users");
        users.applyRules("user0", List.of("reset"), TABLE);
        users.applyRules("user" + count, rules, TABLE);
    }

    private static List<String> with(String first, List<String> others) {
        var all = new ArrayList<>(List.of(first));
        all.addAll(others);
        return all;
    }

    @Test
    void namesCountTowardsTheLimit() {
        var name = "n".repeat(60_000);
        assertThrows(
                CommandException.class,
                () -> IntStream.range(0, 600).forEach(i -> users.applyRules(i + name, List.of(), TABLE)));
        users.replaceAll(List.of(), TABLE);
        users.applyRules(name, List.of(), TABLE);
    }

    @Test
    void limitIsCheckedAfterEachRule() {
        var rules = new ArrayList<>(Collections.nCopies(40, "(~" + "x".repeat(1 << 20) + ")"));
        rules.add("reset");
        assertThrows(CommandException.class, () -> users.applyRules("user", rules, TABLE));
    }

    @Test
    void loadedUsersMayExceedTheLimitAndCanBeDisabled() {
        users.replaceAll(List.of(List.of("n".repeat(33 << 20)), List.of("user", "on", ">old")), TABLE);
        assertThrows(CommandException.class, () -> users.applyRules("user", List.of("db=1,2,3"), TABLE));
        users.applyRules("user", List.of(">new", "<old", "off"), TABLE);
        users.replaceAll(List.of(), TABLE);
    }

    @Test
    void escapedCharactersCountMoreTowardsTheLimit() {
        var control = "\1".repeat(10_000);
        long before = users.heapBytes();

        users.applyRules(control, List.of("~" + control, "&" + control), TABLE);

        assertTrue(
                users.heapBytes() - before > 3 * 2 * ConfigWords.quote(control).length() - 1_000);
    }

    /// A client that logs in during the removal still refers to the user.
    @Test
    void removedUserKeepsNoRights() {
        var deleted = users.applyRules("admin", List.of("on", "nopass", "~*", "+@all"), TABLE);

        users.remove(List.of("admin"));

        assertEquals(users.applyRules("admin", List.of(), TABLE).nameAndRules(), deleted.nameAndRules());
    }

    @Test
    void removedUserKeepsLittleMemory() {
        var name = "n".repeat(60_000);
        var deleted = users.applyRules(name, List.of("~" + name), TABLE);
        var unlisted = users.applyRules("other", List.of("~" + name), TABLE);

        users.remove(List.of(name));
        users.replaceAll(List.of(), TABLE);

        assertTrue(deleted.nameAndRules().length() + unlisted.nameAndRules().length() < 1000);
    }
}
