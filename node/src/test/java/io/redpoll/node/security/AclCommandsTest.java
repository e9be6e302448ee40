package io.redpoll.node.security;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptOfOurs;
import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.config.AclConfig;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AclCommandsTest {
    @Test
    void newUserMayDoNothingUntilRulesAllowIt() {
        transcript("""
            > ACL DELUSER u
            < …
            > ACL SETUSER u
            < +OK
            b> AUTH u x
            b< -WRONGPASS invalid username-password pair or user is disabled.
            > ACL SETUSER u on >secret +get ~mine:*
            < +OK
            b> AUTH u other
            b< -WRONGPASS invalid username-password pair or user is disabled.
            b> AUTH u secret
            b< +OK
            b> GET mine:1
            b< $nil
            b> GET yours
            b< -NOPERM … permissions to access …key…
            b> SET mine:1 x
            b< -NOPERM … has no permissions to run the 'set' command
            > ACL DELUSER u
            < :1
            b< (closed)
            """);
    }

    @Test
    void usersAndCategoriesAreListed() {
        transcript("""
            > ACL SETUSER u reset on >x resetchannels &c %R~a ~b -@all +get +client|id (~c +set)
            < +OK
            > ACL LIST
            < …$user default on nopass ~* &* +@all…
            > ACL GETUSER nobody
            < $nil
            > ACL DELUSER u nobody
            < :1
            > ACL CAT
            < …$keyspace…$scripting…
            > ACL CAT nothing
            < -ERR Unknown category 'nothing'
            > ACL CAT transaction
            < …$multi…
            > ACL GENPASS 0
            < -ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096
            > ACL HELP
            < …ACL <subcommand>…
            """);
        transcriptOfOurs("""
            > ACL SETUSER u reset on nopass &c %R~a ~b +get +client|id (~c +set)
            < +OK
            > ACL LIST
            < …$user u on nopass %R~a ~b resetchannels &c -@all +get +client|id (~c resetchannels -@all +set)…
            > ACL GETUSER u
            < …$commands, $-@all +get +client|id, $keys, $%R~a ~b, $channels, $&c, $databases, $alldbs, $selectors, …
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void invalidRuleChangesNothing() {
        transcript("""
            > ACL SETUSER u reset on nopass +get
            < +OK
            > ACL SETUSER u +set +nothing
            < -ERR Error in ACL SETUSER modifier '+nothing': Unknown command or category name in ACL
            > ACL SETUSER u off ~a ( ~b
            < -ERR Unmatched parenthesis in acl selector starting at '('.
            > ACL SETUSER u allkeys ~b
            < -ERR Error in ACL SETUSER modifier '~b': Adding a pattern after the * pattern (or the 'allkeys' flag) is \
            not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns
            > ACL DRYRUN u SET k v
            < $… has no permissions to run the 'set' command
            > ACL DRYRUN u GET k
            < $… has no permissions to access the 'k' key
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void oneSelectorMustAllowTheCommandAndAllItsKeys() {
        transcript("""
            > ACL SETUSER u reset on nopass (+set %W~w*) (+get +copy %R~r*)
            < +OK
            > ACL DRYRUN u SET w 1
            < +OK
            > ACL DRYRUN u GET r
            < +OK
            > ACL DRYRUN u GET w
            < $… has no permissions to access the 'w' key
            > ACL DRYRUN u COPY r w
            < $… has no permissions to access the 'w' key
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void everyChannelOfASubscriptionIsChecked() {
        transcript("""
            > ACL SETUSER u reset on nopass +@all resetchannels &{c}mine
            < +OK
            b> AUTH u x
            b< +OK
            b> SUBSCRIBE {c}mine {c}yours
            b< -NOPERM …channel…
            b> PSUBSCRIBE {c}mine {c}yours
            b< -NOPERM …channel…
            b> SSUBSCRIBE {c}mine {c}yours
            b< -NOPERM …channel…
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void setWithGetNeedsPermissionToRead() {
        transcript("""
            > ACL SETUSER u reset on nopass +set %W~k
            < +OK
            b> AUTH u x
            b< +OK
            b> SET k secret EX 100
            b< +OK
            b> SET k other GET
            b< -NOPERM …key…
            b> SET k other GET EX 100
            b< -NOPERM …key…
            b> SET k other XX GET
            b< -NOPERM …key…
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void passwordReplacesNopass() {
        transcript("""
            > ACL SETUSER u reset on nopass
            < +OK
            > ACL SETUSER u >secret
            < +OK
            b> AUTH u other
            b< -WRONGPASS invalid username-password pair or user is disabled.
            b> AUTH u secret
            b< +OK
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void userCanBeRestrictedToDatabases() {
        transcriptOfOurs("""
            > ACL SETUSER u reset on nopass +@all ~* &* db=1,2
            < +OK
            b> AUTH u x
            b< +OK
            b> PING
            b< +PONG
            b> GET k
            b< -NOPERM No permissions to access database
            b> SELECT 3
            b< -NOPERM No permissions to access database
            b> SELECT 1
            b< +OK
            b> GET k
            b< $nil
            b> COPY k l DB 3
            b< -NOPERM No permissions to access database
            b> EVAL "return redis.call('SELECT', 0)" 0
            b< -ERR ACL failure in script: No permissions to access database …
            > ACL DELUSER u
            < :1
            """);
    }

    /// A user's permissions are checked again when its blocked command continues.
    @Test
    void blockedClientIsRefusedOnceItHasLostItsPermission() {
        transcriptOfOurs("""
            > ACL SETUSER u reset on nopass +@all ~queue
            < +OK
            b> AUTH u x
            b< +OK
            b> BLPOP queue 0
            blocked 1
            > ACL SETUSER u resetkeys
            < +OK
            > RPUSH queue element
            < :1
            b< -NOPERM No permissions to access a key
            > LLEN queue
            < :1
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void scriptsCanCheckThePermissionsOfTheirUser() throws IOException {
        try (var node = TestServers.start();
                var admin = new RespClient(node.port());
                var user = new RespClient(node.port())) {
            admin.ask("ACL SETUSER u on nopass ~x* +eval +get");
            user.ask("AUTH u any");
            assertEquals(":1", user.ask("EVAL \"return redis.acl_check_cmd('get', 'x1')\" 0"));
            assertEquals("$nil", user.ask("EVAL \"return redis.acl_check_cmd('get', 'y1')\" 0"), "another key");
            assertEquals("$nil", user.ask("EVAL \"return redis.acl_check_cmd('set', 'x1', 1)\" 0"), "another command");
        }
    }

    @Test
    void passwordsAreNotInTheSlowLog() {
        transcriptOfOurs("""
            > CONFIG SET slowlog-log-slower-than 0
            < +OK
            > SLOWLOG RESET
            < +OK
            > ACL SETUSER u >secret
            < +OK
            > SLOWLOG GET 1
            < …(redacted)…
            > CONFIG SET slowlog-log-slower-than 10000
            < +OK
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void usersAreKeptInAFile(@TempDir Path directory) throws Exception {
        var file = directory.resolve("users.acl");
        Files.writeString(file, "user default on nopass ~* &* +@all\n\nuser alice on >a ~* +@all\n");
        var configuration = Files.writeString(directory.resolve("redis.conf"), "aclfile " + file);
        try (var node = TestServers.start(configuration);
                var admin = new RespClient(node.port());
                var alice = new RespClient(node.port())) {
            assertEquals("+OK", alice.ask("AUTH alice a"));
            admin.ask("ACL SETUSER bob on nopass");
            assertEquals("+OK", admin.ask("ACL SAVE"));
            assertEquals("+OK", admin.ask("CONFIG REWRITE"));
            assertFalse(Files.readString(configuration).contains("user "), "CONFIG REWRITE leaves them to the file");
            Files.writeString(file, Files.readString(file) + "user bob off\n");
            assertTrue(admin.ask("ACL LOAD").contains("Duplicate user 'bob' found"));
            Files.writeString(file, Files.readString(file).replaceFirst("user bob .*\n", ""));
            assertEquals("+OK", admin.ask("ACL LOAD"));
            assertEquals("[$alice, $bob, $default]", admin.ask("ACL USERS"));
            assertEquals("$alice", alice.ask("ACL WHOAMI"), "a client stays if its user is as before");
        }
    }

    @Test
    void concurrentSavesSucceed(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("users.acl"), "user alice on >a ~* +@all\n");
        try (var node = TestServers.start("--aclfile", file.toString(), "--io-threads", "2");
                var one = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            for (int i = 0; i < 50; i++) {
                one.send("ACL SAVE");
                other.send("ACL SAVE");
                assertEquals("+OK", one.read());
                assertEquals("+OK", other.read());
                assertTrue(Files.readString(file).contains("user alice"));
            }
        }
    }

    /// A copy of the file for each event loop would not fit into the heap.
    @Test
    @Needs(PROCESS)
    @Rotates
    void concurrentLoadsOfALargeFileSucceed(@TempDir Path directory) throws Exception {
        int loops = 4;
        var file = Files.writeString(directory.resolve("users.acl"), ("#".repeat(100_000) + "\n").repeat(180));
        var clients = new ArrayList<RespClient>();
        try (var node = NodeProcess.limitedTo(
                256, directory, "--aclfile", file.toString(), "--io-threads", Integer.toString(loops))) {
            for (int i = 0; i < loops; i++) {
                clients.add(new RespClient(node.port));
            }
            for (var client : clients) {
                client.send("ACL LOAD");
            }
            for (var client : clients) {
                assertEquals("+OK", client.read());
            }
        } finally {
            for (var client : clients) {
                client.close();
            }
        }
    }

    @Test
    @Needs(PROCESS)
    @Rotates
    void aclUserDescriptionCountsTowardsTheHeapBudget(@TempDir Path directory) throws Exception {
        var patterns = IntStream.range(0, 120).mapToObj(i -> " ~" + i + "x".repeat(60_000));
        var file = Files.writeString(
                directory.resolve("users.acl"), "user large" + patterns.collect(Collectors.joining()));
        try (var node = NodeProcess.limitedTo(256, directory, "--aclfile", file.toString());
                var client = new RespClient(node.port)) {
            assertTrue(client.ask("ACL LIST").startsWith("-OOM"));
            assertTrue(client.ask("ACL GETUSER large").startsWith("-OOM"));
            assertEquals(":1", client.ask("ACL DELUSER large"));
            assertTrue(client.ask("ACL LIST").contains("user default"));
        }
    }

    @Test
    void usersAreReadFromTheConfiguration() throws IOException {
        try (var node = TestServers.start("--user", "default on nopass ~* &* +@all -flushdb", "--user", "b off");
                var admin = new RespClient(node.port())) {
            assertTrue(admin.ask("FLUSHDB").startsWith("-NOPERM"));
            assertEquals("[$b, $default]", admin.ask("ACL USERS"));
        }
    }

    @Test
    void rewrittenConfigurationHasTheUsers(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("redis.conf"), "user a on nopass ~* &* +@all\n");
        var config = NodeDirectives.read(List.of(file.toString()));
        config.addBeforeRewriteTask(() -> AclConfig.storeUsersForRewrite(
                config, List.of(List.of("a", "off", "#12"), List.of("b", "(~x", "+get)"))));
        config.rewrite();
        var lines = Files.readString(file).lines().filter(line -> line.startsWith("user "));
        assertEquals(List.of("user a off \"#12\"", "user b (~x +get)"), lines.toList());
    }

    /// The limit exists because each command or login scans all rules.
    @Test
    void aUserHasALimitedNumberOfRules() throws IOException {
        try (var peer = new RespClient(TestServers.nodePort())) {
            for (var kind : List.of("~*", "&*", "+get|*", ">*", "(~*)")) {
                var rules = new StringBuilder("ACL SETUSER many resetchannels");
                for (int i = 0; i <= 1000; i++) {
                    rules.append(' ').append(kind.replace("*", "p" + i));
                }
                var error = peer.ask(rules.toString());
                var last = kind.replace("*", "p1000");
                assertTrue(error.endsWith("'" + last + "': A user has 1000 rules of a kind at most"), error);
            }
        }
    }

    @Test
    void errorNamesTheMissingPermission() {
        transcriptOfOurs("""
            > ACL SETUSER u reset on nopass +@all -set ~mine &mine
            < +OK
            > ACL DRYRUN u SET mine 1
            < $User u has no permissions to run the 'set' command
            > ACL DRYRUN u GET yours
            < $User u has no permissions to access the 'yours' key
            > ACL DRYRUN u PUBLISH yours 1
            < $User u has no permissions to access the 'yours' channel
            > ACL DRYRUN u CONFIG NOTHING
            < -ERR Command 'CONFIG' not found
            b> AUTH u x
            b< +OK
            b> SET mine 1
            b< -NOPERM User u has no permissions to run the 'set' command
            b> GET yours
            b< -NOPERM No permissions to access a key
            b> PUBLISH yours 1
            b< -NOPERM No permissions to access a channel
            b> EVAL "return redis.pcall('SET', 'mine', 1)" 0
            b< -ERR ACL failure in script: User u has no permissions to run the 'set' command
            b> EVAL "return redis.pcall('GET', 'yours')" 0
            b< -ERR ACL failure in script: No permissions to access a key
            b> EVAL "return redis.pcall('PUBLISH', 'yours', 1)" 0
            b< -ERR ACL failure in script: No permissions to access a channel
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void execChecksTheRulesAgain() {
        transcript("""
            > ACL SETUSER u reset on nopass +@all ~* &*
            < +OK
            b> AUTH u x
            b< +OK
            b> MULTI
            b< +OK
            b> SET k 1
            b< +QUEUED
            b> GET k
            b< +QUEUED
            b> PUBLISH c 1
            b< +QUEUED
            > ACL SETUSER u -set resetkeys resetchannels
            < +OK
            b> EXEC
            b< [-NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This \
            command is no longer allowed for the following reason: no permission to execute the command or subcommand, \
            -NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This \
            command is no longer allowed for the following reason: no permission to touch the specified keys, \
            -NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This \
            command is no longer allowed for the following reason: no permission to access one of the channels used as \
            arguments]
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void redundantRulesStayInAclList() {
        transcriptOfOurs("""
            > ACL SETUSER u reset +@all +get +@read -set +set
            < +OK
            > ACL SETUSER v reset -set +get|a +get +get|b
            < +OK
            > ACL LIST
            < …$user u off resetchannels +@all +get +@read +set, $user v off resetchannels -@all -set +get +get|b]
            > ACL DELUSER u v
            < :2
            """);
    }

    @Test
    void aclLoadClosesOnlyClientsThatLostTheirUserOrChannel(@TempDir Path directory) throws IOException {
        var file = Files.writeString(directory.resolve("users.acl"), "user a on >1 &* +@all\nuser b on >1 +@all\n");
        try (var node = TestServers.start("--aclfile", file.toString());
                var changed = new RespClient(node.port());
                var subscriber = new RespClient(node.port());
                var removed = new RespClient(node.port())) {
            changed.ask("AUTH a 1");
            subscriber.ask("AUTH a 1");
            subscriber.ask("SUBSCRIBE news");
            removed.ask("AUTH b 1");

            Files.writeString(file, "user a on >1 >2 &other +@all\n");
            assertEquals("+OK", changed.ask("ACL LOAD"));

            assertEquals("$a", changed.ask("ACL WHOAMI"));
            assertEquals("(closed)", subscriber.read());
            assertEquals("(closed)", removed.read());
        }
    }

    @Test
    void rulesMayNameEveryCommandOfRedisAndValkey() throws IOException {
        var names = new TreeSet<>(List.of("@json", "@search", "json.get", "ft.config|get", "sentinel|masters"));
        for (var server : List.of("redis-7.0", "redis-8.8", "valkey-9.1")) {
            try (var in = Objects.requireNonNull(getClass().getResourceAsStream("/" + server + "/commands.txt"))) {
                new String(in.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .forEach(line -> names.add(line.split("\\s", 2)[0]));
            }
        }
        try (var node = TestServers.start(
                        "--user",
                        "replica on >x +psync +replconf +ping +cluster|syncslots",
                        "--rename-command",
                        "FLUSHALL",
                        "");
                var admin = new RespClient(node.port())) {
            for (var name : names) {
                assertEquals("+OK", admin.ask("ACL SETUSER u reset +" + name + " -" + name), name);
            }
            assertTrue(admin.ask("ACL LIST").contains("-@all +psync +replconf +ping +cluster|syncslots"));
            assertTrue(admin.ask("ACL DRYRUN replica CLUSTER INFO").contains("no permissions"));
            assertTrue(admin.ask("ACL SETUSER u -cluster|typo").startsWith("-ERR"));
        }
    }

    @Test
    void queuedCommandsAreCheckedAgainstTheirSelectedDatabase() {
        transcriptOfOurs("""
            > ACL SETUSER u reset on nopass "(db=0,1 +@all -@read ~*)" "(db=2,3 +@all -@write ~*)"
            < +OK
            b> AUTH u x
            b< +OK
            b> MULTI
            b< +OK
            b> SELECT 2
            b< +QUEUED
            b> SET k v
            b< -NOPERM …
            b> DISCARD
            b< +OK
            b> MULTI
            b< +OK
            b> GET k
            b< -NOPERM …
            b> DISCARD
            b< +OK
            b> MULTI
            b< +OK
            b> SELECT 2
            b< +QUEUED
            b> GET k
            b< +QUEUED
            b> EXEC
            b< [+OK, $nil]
            > ACL DELUSER u
            < :1
            """);
    }

    @Test
    void requirepassAppliesIfOnlyOtherUsersAreConfigured() throws IOException {
        try (var node = TestServers.start("--requirepass", "secret", "--user", "b off");
                var client = new RespClient(node.port())) {
            assertTrue(client.ask("GET k").startsWith("-NOAUTH"));
            assertEquals("+OK", client.ask("AUTH secret"));
        }
    }
}
