package io.redpoll.node.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.server.LogWatch;
import io.redpoll.node.session.Sessions;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Nodes of a cluster that learn of other nodes' changes only from the replies to their own proposals.
class UserChangesTest {
    private static final CommandTable TABLE = CommandTable.of();

    @TempDir
    Path directory;

    private ClusterUsers agreed = ClusterUsers.getDefaultInstance();
    private boolean areSentinelsDown;

    private final class Member implements UserChanges.Cluster {
        final Users users = new Users(new AclLog(() -> 0, session -> "", Clock.SYSTEM, new AuditLog()), () -> false);
        final UserChanges changes = new UserChanges(users, null, new Sessions(), user -> List.of(), () -> {}, this);

        /// Starts or restarts a node whose ACL file has these lines.
        Member(String name, String... lines) throws IOException {
            users.replaceAll(Stream.of(lines).map(UserChangesTest::words).toList(), TABLE);
            var home = Files.createDirectories(directory.resolve(name));
            changes.loadInitialUsers(agreed, new ConfiguredUsers(home, users, true), TABLE);
            changes.proposeLocalEdits(TABLE);
        }

        @Override
        public boolean isMember() {
            return true;
        }

        @Override
        public CompletableFuture<ProposalReply> propose(Proposal proposal) {
            if (areSentinelsDown) {
                return CompletableFuture.failedFuture(new IOException("no answer"));
            }
            var change = proposal.getUsers();
            boolean isCurrent = change.getAfter() == agreed.getVersion();
            if (isCurrent && change.getUsersCount() > 0) {
                agreed = ClusterUsers.newBuilder()
                        .setVersion(agreed.getVersion() + 1)
                        .addAllUsers(change.getUsersList())
                        .putAllLastRules(change.getLastRulesMap())
                        .build();
            }
            changes.applyClusterUsers(agreed, TABLE);
            return CompletableFuture.completedFuture(
                    ProposalReply.newBuilder().setAccepted(isCurrent).build());
        }

        @Nullable
        String set(String name, String rules) {
            return changes.setUserInCluster(name, words(rules), TABLE).join();
        }

        int remove(String name) {
            var removed = new AtomicInteger();
            assertNull(
                    changes.removeUsersInCluster(List.of(name), removed, TABLE).join());
            return removed.get();
        }

        /// The names of the enabled users.
        List<String> enabled() {
            return users.all().stream()
                    .filter(AclUser::isEnabled)
                    .map(AclUser::name)
                    .toList();
        }
    }

    private static List<String> words(String line) {
        return List.of(line.split(" ", -1));
    }

    @Test
    void changesFromNodesWithStaleUserListsAllTakeEffect() throws IOException {
        var first = new Member("first");
        var second = new Member("second");
        var third = new Member("third");
        assertNull(first.set("a", "on"));
        assertNull(second.set("b", "on"));
        assertEquals(1, third.remove("a"));
        assertEquals(List.of("b", "default"), third.enabled());
    }

    @Test
    void commandThatIsSentToEveryNodeTakesEffectOnce() throws IOException {
        var first = new Member("first", "a on >old >new");
        var second = new Member("second", "a on >old >new");
        assertNull(first.set("a", "<old (~x)"));
        assertNull(first.set("b", "on"));
        assertNull(second.set("a", "<old (~x)"));
        assertEquals(2, agreed.getVersion());

        assertEquals(1, second.remove("b"));
        assertNull(first.set("b", "on"));
        assertEquals(List.of("a", "b", "default"), first.enabled());
    }

    @Test
    void ruleThatAnotherChangeHasMadeInvalidIsRefused() throws IOException {
        var first = new Member("first", "a on >old");
        var second = new Member("second", "a on >old");
        assertNull(first.set("a", "resetpass"));
        assertTrue(String.valueOf(second.set("a", "<old")).contains("does not exist"));
    }

    @Test
    void restartAppliesOnlyTheUsersThatWereEdited() throws IOException {
        var node = new Member("node", "edited off", "removed on", "same off");
        assertNull(node.set("same", "on"));
        assertEquals(List.of("default", "removed", "same"), new Member("new", "other on").enabled());

        String[] file = {"added on", "edited on", "same off"};
        var expected = List.of("added", "default", "edited", "same");
        areSentinelsDown = true;
        assertEquals(expected, new Member("node", file).enabled());
        areSentinelsDown = false;
        node = new Member("node", file);
        assertEquals(expected, new Member("newer").enabled());

        assertNull(node.set("edited", "off"));
        assertEquals(List.of("added", "default", "same"), new Member("node", file).enabled());
    }

    @Test
    void loadedAclFileDoesNotUndoLaterAclCommands() throws IOException {
        var node = new Member("node", "a off");
        var lines = node.users.validateAndNormalize(List.of(words("a on")), TABLE);
        assertNull(node.changes.loadUsersInCluster(lines, TABLE).join());
        assertEquals(1, node.remove("a"));
        assertEquals(List.of("default"), new Member("node", "a on").enabled());
    }

    /// The estimate for parsing a rule is higher than the size of its result.
    @Test
    void savedUsersAreLoadedWhateverTheirEstimatedSize() throws IOException {
        var rule = "~" + ",".repeat((int) (HeapBudget.USERS.bytesMax() / 20));
        agreed = ClusterUsers.newBuilder()
                .setVersion(1)
                .addUsers("large on " + rule)
                .build();

        var member = new Member("first");

        assertTrue(member.enabled().contains("large"));
        member.remove("large");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\tb on", "a\nb on", "user &channel", "user (&channel)", "user reset &channel", "Ā on"})
    void usersFromAPeerAreRejectedIfTheyCouldBreakStartup(String line) throws IOException {
        var next = ClusterUsers.newBuilder().setVersion(1).addUsers("other on resetchannels &channel");
        var changes = new Member("first").changes;
        assertTrue(changes.canLoad(next.build(), TABLE));
        assertFalse(changes.canLoad(next.addUsers(line).build(), TABLE));
    }

    @Test
    void invalidUsersFromAPeerAreLoggedOnceAndChangeNothing() throws IOException {
        var member = new Member("first", "a on");
        var next =
                ClusterUsers.newBuilder().setVersion(7).addUsers("b on no-rule").build();
        try (var log = new LogWatch()) {
            member.changes.applyClusterUsers(next, TABLE);
            member.changes.applyClusterUsers(next, TABLE);

            var lines = log.messages().stream().filter(line -> line.contains("version 7 of the cluster's users"));
            assertEquals(1, lines.count(), log.text());
        }
        assertEquals(List.of("a", "default"), member.enabled());
    }

    @Test
    void wordsOfAllUsersFromAPeerShareOneLimit() throws IOException {
        // Two thirds of the limit. Empty words count like others, and are parsed faster.
        var words = " ".repeat((int) (HeapBudget.USERS.bytesMax() / 32));
        var next = ClusterUsers.newBuilder().setVersion(1).addUsers("first" + words);
        var changes = new Member("first").changes;
        assertTrue(changes.canLoad(next.build(), TABLE));
        assertFalse(changes.canLoad(next.addUsers("second" + words).build(), TABLE));
    }

    @Test
    void longRuleIsNotScannedAgainForEachLaterRule() throws IOException {
        var line = "user +get|" + "x".repeat(1 << 20) + " +set".repeat(50_000);
        var next = ClusterUsers.newBuilder().setVersion(1).addUsers(line).build();
        var changes = new Member("first").changes;
        var table = CommandTable.of(new StringCommands(() -> 1 << 20));
        assertTimeoutPreemptively(Duration.ofSeconds(20), () -> assertTrue(changes.canLoad(next, table)));
    }
}
