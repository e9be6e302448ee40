package io.redpoll.node.security;

import com.google.common.collect.Lists;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.PendingOutcome;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.session.User;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.ChangeUsers;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Changes the users of a node, and closes connections that lose their permission.
///
/// In a cluster all nodes have the same users. There a change is proposed to the sentinels, and every node applies it
/// when it receives the cluster map that contains it. A node that reaches no sentinel refuses changes but continues
/// with its present users.
///
/// A proposal names the version of the users from which it was derived. If another change came first, the node derives
/// it again from the new version.
public final class UserChanges {
    private static final Logger LOG = Logger.getLogger(UserChanges.class.getName());

    /// How many other changes may overtake a proposal before it fails.
    private static final int CONFLICT_RETRIES_MAX = 1000;

    private static final long RETRY_DELAY_SECONDS = 1;

    /// The heap memory of a string in a list, without its characters.
    private static final long LINE_OVERHEAD_BYTES = 56;

    private final Users users;
    private final @Nullable AclFile aclFile;
    private final Sessions sessions;
    private final Function<AclUser, Collection<Session>> unauthorizedSubscribers;
    private final Runnable onUsersChanged;
    private final Cluster cluster;

    private final Object aclFileLock = new Object();
    private final AtomicBoolean isProposingLocalEdits = new AtomicBoolean();
    private final AtomicReference<CompletableFuture<@Nullable String>> lastQueuedChange =
            new AtomicReference<>(CompletableFuture.<@Nullable String>completedFuture(null));

    /// The cluster's users, as far as this node knows.
    private volatile ClusterUsers clusterUsers = ClusterUsers.getDefaultInstance();

    /// Null outside cluster mode.
    private volatile @Nullable ConfiguredUsers configuredUsers;

    /// Guarded by this object.
    private long lastRefusedVersion;

    /// A node's access to the rest of its cluster.
    public interface Cluster {
        /// For a node that is in no cluster.
        Cluster NONE = new Cluster() {
            @Override
            public boolean isMember() {
                return false;
            }

            @Override
            public CompletableFuture<ProposalReply> propose(Proposal proposal) {
                throw new IllegalStateException("there is no cluster");
            }
        };

        /// Whether the cluster map contains this node, and is not a draft.
        boolean isMember();

        /// Asks the sentinels for a change.
        CompletableFuture<ProposalReply> propose(Proposal proposal);

        /// Whether the nodes would still accept each other's login with these users.
        ///
        /// @param lines each a name followed by its rules
        default boolean wouldNodesStillAuthenticate(List<String> lines) {
            return true;
        }
    }

    /// @param aclFile null if the configuration names none
    /// @param unauthorizedSubscribers finds the clients with subscriptions that their user does not allow
    /// @param onUsersChanged run after each change
    public UserChanges(
            Users users,
            @Nullable AclFile aclFile,
            Sessions sessions,
            Function<AclUser, Collection<Session>> unauthorizedSubscribers,
            Runnable onUsersChanged,
            Cluster cluster) {
        this.users = users;
        this.aclFile = aclFile;
        this.sessions = sessions;
        this.unauthorizedSubscribers = unauthorizedSubscribers;
        this.onUsersChanged = onUsersChanged;
        this.cluster = cluster;
    }

    /// ACL SETUSER.
    void setUser(Call call, String name, List<String> rules, CommandTable table) {
        if (cluster.isMember()) {
            proposeAndBlockClient(call, 0, () -> setUserInCluster(name, rules, table), RespWriter::ok);
            return;
        }
        var user = users.applyRules(name, rules, table);
        onUsersChanged.run();
        closeClients(unauthorizedSubscribers.apply(user), call.session());
        call.reply().ok();
    }

    /// ACL DELUSER.
    void removeUsers(Call call, List<String> names, CommandTable table) {
        if (names.contains(Users.DEFAULT_USER_NAME)) {
            throw CommandException.error("The 'default' user cannot be removed");
        }
        if (cluster.isMember()) {
            var removedCount = new AtomicInteger();
            proposeAndBlockClient(
                    call,
                    0,
                    () -> removeUsersInCluster(names, removedCount, table),
                    reply -> reply.integer(removedCount.get()));
            return;
        }
        var removed = users.remove(names);
        closeClients(clientsOf(removed), call.session());
        onUsersChanged.run();
        call.reply().integer(removed.size());
    }

    /// ACL LOAD. One runs at a time, because nobody is charged for the text of the file.
    ///
    /// @throws IOException if the file cannot be read
    void loadAclFile(Call call, AclFile sourceFile, CommandTable table) throws IOException {
        List<String> validatedLines;
        synchronized (aclFileLock) {
            var lines = sourceFile.readUserLines();
            try {
                if (!cluster.isMember()) {
                    replaceAllUsers(lines, table, call.session());
                    recordConfiguredUsers(aclLinesWithoutUsers(Set.of()));
                    call.reply().ok();
                    return;
                }
                validatedLines = users.validateAndNormalize(lines, table);
            } catch (CommandException e) {
                throw sourceFile.unusableFileError(" " + e.messageWithoutCode());
            }
        }
        long fileBytes = validatedLines.stream()
                .mapToLong(line -> LINE_OVERHEAD_BYTES + line.length())
                .sum();
        proposeAndBlockClient(call, 2 * fileBytes, () -> loadUsersInCluster(validatedLines, table), RespWriter::ok);
    }

    /// ACL SAVE. One runs at a time, so that the file has the latest users.
    void saveAclFile(AclFile targetFile) throws IOException {
        synchronized (aclFileLock) {
            var all = users.all();
            targetFile.write(all);
            recordConfiguredUsers(all.stream().map(AclUser::nameAndRules).toList());
        }
    }

    /// The file that `aclfile` names; null if there is none.
    @Nullable
    AclFile aclFile() {
        return aclFile;
    }

    /// Notes that the configuration now describes these users, so that the next start does not take that for an edit.
    ///
    /// @param lines in normal form
    public void recordConfiguredUsers(List<String> lines) {
        var localUsers = configuredUsers;
        if (localUsers != null) {
            localUsers.replaceConfiguredLines(lines);
        }
    }

    /// @param addedHeapBytes the heap memory of the change and its proposal, besides the arguments and the present
    ///     users
    private void proposeAndBlockClient(
            Call call,
            long addedHeapBytes,
            Supplier<CompletableFuture<@Nullable String>> change,
            Consumer<RespWriter> writeSuccessReply) {
        if (!call.mayBlockSession()) {
            throw CommandException.error("The users of a cluster cannot be changed in a transaction");
        }
        PendingOutcome.startAndReplyWhenDone(
                call, users.heapBytes() + addedHeapBytes, () -> runSerially(change), writeSuccessReply);
    }

    /// Runs a change after the earlier ones of this node, because only one of several concurrent proposals can win.
    /// If the sentinels do not answer, the changes that wait fail, too.
    private CompletableFuture<@Nullable String> runSerially(Supplier<CompletableFuture<@Nullable String>> change) {
        var outcome = new CompletableFuture<@Nullable String>();
        var previous = lastQueuedChange.getAndSet(outcome);
        // Another thread continues, because a long queue of refused changes would overflow the stack.
        var previousDone = previous.isDone()
                ? CompletableFuture.<@Nullable String>completedFuture(null)
                : previous.whenCompleteAsync((_, _) -> {}, Thread::startVirtualThread);
        var _ = previousDone.thenCompose(_ -> convertErrorToRefusal(change)).whenComplete((refusal, failure) -> {
            if (failure == null) {
                outcome.complete(refusal);
            } else {
                outcome.completeExceptionally(failure);
            }
        });
        return outcome;
    }

    /// Turns an invalid change into a refusal.
    private static CompletableFuture<@Nullable String> convertErrorToRefusal(
            Supplier<CompletableFuture<@Nullable String>> change) {
        try {
            return change.get();
        } catch (CommandException invalid) {
            return CompletableFuture.<@Nullable String>completedFuture(invalid.messageWithoutCode());
        }
    }

    /// Rules that repeat the user's last change have no effect. Cluster clients send ACL SETUSER to every node, and
    /// the second `<password` would fail.
    CompletableFuture<@Nullable String> setUserInCluster(String name, List<String> rules, CommandTable table) {
        var rulesDigest = Account.hash(String.join("\0", rules));
        return proposeWithRetry(table, 0, change -> {
            if (!rulesDigest.equals(change.getLastRulesOrDefault(name, ""))) {
                change.addAllUsers(users.aclLinesAfterRules(name, rules, table)).putLastRules(name, rulesDigest);
            }
        });
    }

    /// The sentinels are asked even if this node knows none of the users, because another node may just have added one.
    ///
    /// @param removedCount receives the number of users that were removed
    CompletableFuture<@Nullable String> removeUsersInCluster(
            List<String> names, AtomicInteger removedCount, CommandTable table) {
        return proposeWithRetry(table, 0, change -> {
            var existingNames =
                    names.stream().filter(name -> users.find(name) != null).collect(Collectors.toSet());
            removedCount.set(existingNames.size());
            existingNames.forEach(change::removeLastRules);
            if (!existingNames.isEmpty()) {
                change.addAllUsers(aclLinesWithoutUsers(existingNames));
            }
        });
    }

    private List<String> aclLinesWithoutUsers(Set<String> names) {
        return users.all().stream()
                .filter(user -> !names.contains(user.name()))
                .map(AclUser::nameAndRules)
                .toList();
    }

    CompletableFuture<@Nullable String> loadUsersInCluster(List<String> lines, CommandTable table) {
        return proposeWithRetry(table, 0, change -> change.clearLastRules().addAllUsers(lines))
                .whenComplete((refusal, failure) -> {
                    if (refusal == null && failure == null) {
                        recordConfiguredUsers(lines);
                    }
                });
    }

    /// Proposes a change until the sentinels accept it, or refuse it for another reason than a conflict.
    ///
    /// @param changeBuilder adds the users as they are after the change; none if nothing changes
    /// @return null on success, otherwise the reason
    /// @throws CommandException if the first derivation fails
    private CompletableFuture<@Nullable String> proposeWithRetry(
            CommandTable table, int conflictCount, Consumer<ChangeUsers.Builder> changeBuilder) {
        var baseUsers =
                clusterUsers; // read first: if the users are newer than this version, the proposal is a conflict
        var change =
                ChangeUsers.newBuilder().setAfter(baseUsers.getVersion()).putAllLastRules(baseUsers.getLastRulesMap());
        baseUsers.getLastRulesMap().keySet().stream()
                .filter(this::isEditedLocally)
                .forEach(change::removeLastRules);
        changeBuilder.accept(change);
        if (change.getUsersCount() > 0 && !cluster.wouldNodesStillAuthenticate(change.getUsersList())) {
            return CompletableFuture.completedFuture(
                    "This change would lock the nodes out of each other: the user with which they log in must keep its"
                            + " password and PSYNC. First set masteruser and masterauth, or cluster-secret, on all nodes");
        }
        return cluster.propose(Proposal.newBuilder().setUsers(change).build()).thenCompose(reply -> {
            if (reply.getAccepted()) {
                if (change.getUsersCount() > 0) {
                    onUserProposalAccepted(table);
                }
                return CompletableFuture.<@Nullable String>completedFuture(null);
            }
            if (clusterUsers.getVersion() == baseUsers.getVersion() || conflictCount == CONFLICT_RETRIES_MAX) {
                return CompletableFuture.<@Nullable String>completedFuture(reply.getReason());
            }
            return convertErrorToRefusal(() -> proposeWithRetry(table, conflictCount + 1, changeBuilder));
        });
    }

    /// Begins with the users of the saved cluster map, except for those that were edited in the configuration since it
    /// was last loaded. The edits hold on this node at once, and on the others after [#proposeLocalEdits].
    public synchronized void loadInitialUsers(ClusterUsers savedUsers, ConfiguredUsers localUsers, CommandTable table) {
        configuredUsers = localUsers;
        if (savedUsers.getVersion() == 0) {
            applyClusterUsers(savedUsers, table);
        } else {
            applyWithLocalEdits(savedUsers, table); // their size was checked before they were saved
        }
    }

    private boolean isEditedLocally(String name) {
        var localUsers = configuredUsers;
        return localUsers != null && localUsers.locallyEditedUserNames().contains(name);
    }

    /// Proposes the users that were edited in the configuration, unless the cluster has them. Called periodically.
    public void proposeLocalEdits(CommandTable table) {
        var localUsers = configuredUsers;
        if (localUsers == null
                || localUsers.locallyEditedUserNames().isEmpty()
                || !cluster.isMember()
                || isProposingLocalEdits.getAndSet(true)) {
            return;
        }
        var ignored = proposeWithRetry(table, 0, change -> change.addAllUsers(aclLinesWithoutUsers(Set.of())))
                .whenComplete((refusal, failure) -> {
                    if (refusal != null) {
                        LOG.log(Level.WARNING, "The edited users hold only on this node: {0}", refusal);
                    } else {
                        CompletableFuture.delayedExecutor(RETRY_DELAY_SECONDS, TimeUnit.SECONDS)
                                .execute(() -> isProposingLocalEdits.set(false));
                    }
                });
    }

    /// Called when the cluster has accepted users from this node. They were derived with its edits, which end here.
    private synchronized void onUserProposalAccepted(CommandTable table) {
        var localUsers = configuredUsers;
        if (localUsers != null && localUsers.clearLocalEdits()) {
            applyWithLocalEdits(clusterUsers, table);
        }
    }

    /// Applies the users that the cluster has agreed on, if they are newer than the present ones. Logs an error
    /// instead if they are invalid or too large.
    public synchronized void applyClusterUsers(ClusterUsers newUsers, CommandTable table) {
        var localUsers = configuredUsers;
        if (newUsers.getVersion() == 0) {
            clusterUsers = newUsers; // this node is in no cluster with shared users: it keeps its own until it is
            if (localUsers != null) {
                localUsers.clearLocalEdits();
            }
        } else if (newUsers.getVersion() > clusterUsers.getVersion()) {
            try {
                users.requireLoadable(newUsers.getUsersList(), table);
            } catch (CommandException invalid) {
                logRefusal(newUsers.getVersion(), invalid);
                return;
            }
            applyWithLocalEdits(newUsers, table);
        }
    }

    /// Each later cluster map repeats the users, so a version is logged only once.
    private void logRefusal(long version, CommandException reason) {
        if (version != lastRefusedVersion) {
            lastRefusedVersion = version;
            LOG.severe("Cannot use version " + version + " of the cluster's users, so this node keeps its former ones: "
                    + reason.getMessage());
        }
    }

    /// Whether the rules of the cluster's users are valid here, and fit into the heap.
    public boolean canLoad(ClusterUsers newUsers, CommandTable table) {
        try {
            users.requireLoadable(newUsers.getUsersList(), table);
            return true;
        } catch (CommandException invalid) {
            return false;
        }
    }

    private void applyWithLocalEdits(ClusterUsers newUsers, CommandTable table) {
        var localUsers = configuredUsers;
        var lines =
                localUsers == null ? newUsers.getUsersList() : localUsers.applyLocalEditsTo(newUsers.getUsersList());
        // A view, so that only the words of one line are in the heap at a time.
        replaceAllUsers(Lists.transform(lines, line -> List.of(line.split(" "))), table, null);
        clusterUsers = newUsers;
    }

    /// Closes the connections of removed users, and those that subscribe to a channel which is no longer allowed.
    private void replaceAllUsers(List<List<String>> lines, CommandTable table, @Nullable Session caller) {
        var changedUsers = users.replaceAll(lines, table);
        onUsersChanged.run();
        for (var user : changedUsers) {
            closeClients(
                    users.find(user.name()) == user ? unauthorizedSubscribers.apply(user) : clientsOf(Set.of(user)),
                    caller);
        }
    }

    /// Whether the cluster decides which users this node has.
    public boolean areUsersClusterManaged() {
        return clusterUsers.getVersion() > 0;
    }

    private List<Session> clientsOf(Set<? extends User> sessionUsers) {
        return sessions.all().stream()
                .filter(session -> sessionUsers.contains(session.user()))
                .toList();
    }

    /// @param caller the session that made the change; it is closed only after it has got its reply
    private void closeClients(Collection<Session> clients, @Nullable Session caller) {
        for (var client : clients) {
            if (client == caller) {
                client.markClosing();
            } else {
                sessions.kill(client);
            }
        }
    }
}
