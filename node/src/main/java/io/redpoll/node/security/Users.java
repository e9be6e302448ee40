package io.redpoll.node.security;

import io.redpoll.node.command.Authorization;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.LosslessUtf8;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.peer.PeerLogin;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// All users of a process, by name. The user `default` always exists, and new connections start as that user.
///
/// Safe for any thread; changes are made one at a time. Names and rules have one character for each byte.
public final class Users {
    public static final String DEFAULT_USER_NAME = "default";

    /// The limit for the heap that all users take.
    private static final long HEAP_BYTES_MAX = 32L << 20;

    /// How far a change may exceed the limit between its rules, so that a password can be replaced at the limit.
    private static final int TEMPORARY_OVERSHOOT_BYTES = 64 << 10;

    /// The heap that each word of a selector, or number of a list, takes while it is parsed.
    private static final int HEAP_BYTES_PER_WORD = 64;

    /// The limit for the work of one ACL SETUSER, in copied bytes of about 1 ns each. Each rule copies the earlier
    /// ones.
    private static final long SETUSER_STEPS_MAX = 1 << 30;

    private static final CommandTable EMPTY_COMMAND_TABLE = CommandTable.of();

    private final HeapAccount heapAccount = HeapBudget.USERS.openAccount(HEAP_BYTES_MAX);
    private final AclLog denialLog;
    private final BooleanSupplier newUsersGetAllChannels;
    private final AclUser defaultUser;
    private final SortedMap<String, AclUser> usersByName = new ConcurrentSkipListMap<>();

    /// The built-in user whose password is `cluster-secret`. No ACL command shows or changes it.
    private final AclUser clusterUser;

    private volatile Runnable onChange = () -> {};

    /// @param newUsersGetAllChannels whether `acl-pubsub-default` is `allchannels`
    public Users(AclLog denialLog, BooleanSupplier newUsersGetAllChannels) {
        this.denialLog = denialLog;
        this.newUsersGetAllChannels = newUsersGetAllChannels;
        this.defaultUser = new AclUser(DEFAULT_USER_NAME, denialLog, Account.UNRESTRICTED);
        this.clusterUser = new AclUser(PeerLogin.CLUSTER_USER, denialLog, Account.NEW_USER);
        usersByName.put(DEFAULT_USER_NAME, defaultUser);
        updateHeapAccount();
    }

    /// Sets the task that runs after each change of a user. It must not block.
    public void setChangeListener(Runnable task) {
        onChange = task;
    }

    /// Sets the passwords of the built-in user: `cluster-secret` and `second-cluster-secret`. With none, nobody can log
    /// in as that user.
    public synchronized void setClusterSecrets(List<String> secrets) {
        clusterUser.setAccount(
                Account.loginOnlyAccount(secrets.stream().map(Users::toLatin1).toList()));
        onChange.run();
    }

    boolean hasClusterSecret() {
        return !clusterUser.account().passwordHashes().isEmpty();
    }

    public AclUser defaultUser() {
        return defaultUser;
    }

    public @Nullable AclUser find(String name) {
        return usersByName.get(name);
    }

    /// All users, ordered by name.
    public List<AclUser> all() {
        return List.copyOf(usersByName.values());
    }

    /// Sets the passwords of the default user (`requirepass`). If there are none, no login is needed.
    ///
    /// @return a task that restores the former passwords, unless the user has changed again
    public synchronized Runnable setDefaultPasswords(List<String> passwords) {
        var formerAccount = defaultUser.account();
        try {
            var account = formerAccount.withRule("resetpass", EMPTY_COMMAND_TABLE, Account.NEW_USER);
            if (passwords.isEmpty()) {
                account = account.withRule("nopass", EMPTY_COMMAND_TABLE, Account.NEW_USER);
            }
            for (var password : passwords) {
                account = account.withRule(">" + toLatin1(password), EMPTY_COMMAND_TABLE, Account.NEW_USER);
            }
            defaultUser.setAccount(account);
            updateHeapAccount();
        } catch (RuleException e) {
            throw new IllegalStateException("every password can be set: " + e.reason(), e);
        }
        var changedAccount = defaultUser.account();
        return () -> restoreDefaultUser(formerAccount, changedAccount);
    }

    private synchronized void restoreDefaultUser(Account formerAccount, Account expected) {
        if (defaultUser.account().equals(expected)) {
            defaultUser.setAccount(formerAccount);
            updateHeapAccount();
        }
    }

    /// The users as lines of a configuration file. Each line is a name followed by its rules.
    public List<List<String>> configLines() {
        return usersByName.values().stream().map(AclUser::configLineTokens).toList();
    }

    /// Converts lines of a configuration file to the format of [#replaceAll], which has one character for each byte.
    public static List<List<String>> toLatin1Lines(List<List<String>> lines) {
        return lines.stream()
                .map(words -> words.stream().map(Users::toLatin1).toList())
                .toList();
    }

    /// Converts text to the format of this package, with one character for each byte.
    public static String toLatin1(String text) {
        return new String(LosslessUtf8.encode(text), StandardCharsets.ISO_8859_1);
    }

    /// Whether each of these passwords logs a client in as the default user, and a password is needed if any is given.
    public boolean defaultUserAccepts(List<String> passwords) {
        var user = defaultUser();
        return passwords.stream()
                .allMatch(password -> !user.needsNoPassword() && user.account().acceptsPassword(toLatin1(password)));
    }

    /// Logs a client in.
    ///
    /// @return whether the password is right; otherwise nothing has changed, and the ACL log has an entry
    public boolean tryLogin(Session session, Slice name, Slice password) {
        var user = name.length() > Slice.TEXT_BYTES_MAX ? null : findForLogin(toLatin1(name));
        // A password is also checked for unknown users, so that the time does not reveal whether the user exists.
        boolean isPasswordValid = (user == null ? Account.NEW_USER : user.account()).acceptsPassword(password);
        if (user == null || !isPasswordValid) {
            var context = session.isInMulti() ? Authorization.Context.MULTI : Authorization.Context.TOPLEVEL;
            denialLog.logDenial(new Denial(Denial.Reason.AUTH, "AUTH", 0), context, truncatedName(name), session);
            return false;
        }
        session.login(user, true);
        if (findForLogin(toLatin1(name)) != user) {
            session.markClosing(); // another thread has just removed the user, and may have missed this connection
        }
        denialLog.logLogin(user.name(), session);
        return true;
    }

    private @Nullable AclUser findForLogin(String name) {
        return name.equals(clusterUser.name()) ? clusterUser : usersByName.get(name);
    }

    private static String truncatedName(Slice name) {
        return toLatin1(new Slice().point(name.address(), Math.min(name.length(), Slice.TEXT_BYTES_MAX / 64)));
    }

    /// Converts bytes to the format of this package, with one character for each byte.
    public static String toLatin1(Slice bytes) {
        return new String(bytes.toBytes(), StandardCharsets.ISO_8859_1);
    }

    /// Applies rules to a user, who is created if it does not exist. All of them take effect, or none.
    ///
    /// @return the user
    /// @throws CommandException with the first rule that is not valid
    public synchronized AclUser applyRules(String name, List<String> rules, CommandTable table) {
        var account = accountAfterRules(name, rules, table);
        var user = usersByName.get(name);
        if (user == null) {
            user = new AclUser(name, denialLog, account);
            usersByName.put(name, user);
        } else {
            user.setAccount(account);
        }
        updateHeapAccount();
        onChange.run();
        return user;
    }

    /// Returns the account that a user would have after these rules. The user need not exist yet.
    private Account accountAfterRules(String name, List<String> rules, CommandTable table) {
        requireValidName(name);
        var user = usersByName.get(name);
        long currentUserBytes = user == null ? 0 : user.heapBytes();
        long bytesMax = currentUserBytes
                + Math.max(0, heapAccount.bytesMax() - heapAccount.usedBytes())
                - AclUser.heapBytesWithoutRules(name);
        var account = accountWithRules(
                rules,
                user == null ? initialAccount() : user.account(),
                initialAccount(),
                table,
                bytesMax + TEMPORARY_OVERSHOOT_BYTES,
                SETUSER_STEPS_MAX);
        requireWithinHeapLimit(account.heapBytes(), bytesMax);
        return account;
    }

    private static void requireWithinHeapLimit(long bytes, long bytesMax) {
        if (bytes > bytesMax) {
            throw CommandException.error("There is no memory for more ACL rules");
        }
    }

    /// Charges even beyond the limit, because users from a file or from the cluster are never refused.
    private void updateHeapAccount() {
        heapAccount.forceCharge(
                usersByName.values().stream().mapToLong(AclUser::heapBytes).sum() - heapAccount.usedBytes());
    }

    /// Ends the charge for the users, because a sentinel can start again within its process.
    public synchronized void close() {
        heapAccount.release(heapAccount.usedBytes());
    }

    /// An estimate of the heap that all users take.
    long heapBytes() {
        return heapAccount.usedBytes();
    }

    private static void requireValidName(String name) {
        try {
            Permissions.requireValidName(name);
        } catch (RuleException e) {
            throw CommandException.error("Usernames can't contain spaces or null characters");
        }
    }

    /// @param initialAccount what `reset` and each selector start from
    private static Account accountWithRules(
            List<String> rules,
            Account startAccount,
            Account initialAccount,
            CommandTable table,
            long bytesMax,
            long stepsMax) {
        var account = startAccount;
        long steps = 0;
        for (var rule : joinSelectorWords(rules)) {
            long separatorCount =
                    rule.chars().filter(next -> next == ' ' || next == ',').count();
            long ruleBytes = rule.length() + HEAP_BYTES_PER_WORD * separatorCount;
            requireWithinHeapLimit(ruleBytes, bytesMax);
            steps += account.heapBytes() + separatorCount * ruleBytes;
            if (steps > stepsMax) {
                throw CommandException.error("Too many ACL rules for one command. Use several commands");
            }
            try {
                account = account.withRule(rule, table, initialAccount);
            } catch (RuleException e) {
                throw CommandException.error("Error in ACL SETUSER modifier '" + rule + "': " + e.reason());
            }
            requireWithinHeapLimit(account.heapBytes(), bytesMax);
        }
        return account;
    }

    private Account initialAccount() {
        return newUsersGetAllChannels.getAsBoolean() ? Account.NEW_USER_WITH_ALL_CHANNELS : Account.NEW_USER;
    }

    /// Joins the words from an opening parenthesis to the closing one.
    static List<String> joinSelectorWords(List<String> words) {
        var rules = new ArrayList<String>();
        StringBuilder openSelector = null;
        String selectorFirstWord = "";
        for (var word : words) {
            if (openSelector == null && word.startsWith("(") && !word.endsWith(")")) {
                openSelector = new StringBuilder(word);
                selectorFirstWord = word;
            } else if (openSelector == null) {
                rules.add(word);
            } else {
                openSelector.append(' ').append(word);
                if (word.endsWith(")")) {
                    rules.add(openSelector.toString());
                    openSelector = null;
                }
            }
        }
        if (openSelector != null) {
            throw CommandException.error(
                    "Unmatched parenthesis in acl selector starting at '" + selectorFirstWord + "'.");
        }
        return rules;
    }

    /// Removes users. The caller must close their connections.
    ///
    /// @param names without the default user
    /// @return those that existed
    synchronized Set<AclUser> remove(List<String> names) {
        var removed = new HashSet<AclUser>();
        for (var name : names) {
            var user = usersByName.remove(name);
            if (user != null) {
                user.shrinkAfterRemoval();
                removed.add(user);
            }
        }
        updateHeapAccount();
        onChange.run();
        return removed;
    }

    /// Replaces all users. Users that exist already keep their object, so that their clients stay connected. The
    /// default user is reset, unless a line describes it.
    ///
    /// @param lines each a name and its rules, as in an ACL file and in `user` directives
    /// @return the users that were removed or whose rules have changed
    /// @throws CommandException with the first line that is not valid; nothing has changed
    public synchronized List<AclUser> replaceAll(List<List<String>> lines, CommandTable table) {
        var accounts = parseAccounts(lines, table);
        var changedUsers = new ArrayList<AclUser>();
        for (var user : usersByName.values()) {
            var newAccount = accounts.get(user.name());
            if (newAccount == null
                    || !newAccount.toString().equals(user.account().toString())) {
                changedUsers.add(user);
            }
            if (newAccount == null) {
                user.shrinkAfterRemoval();
            }
        }
        usersByName.keySet().retainAll(accounts.keySet());
        accounts.forEach((name, account) -> usersByName
                .computeIfAbsent(name, added -> new AclUser(added, denialLog, account))
                .setAccount(account));
        updateHeapAccount();
        onChange.run();
        return changedUsers;
    }

    /// Checks users from a peer. They may take three times the share, because other nodes may have a larger heap.
    /// They must stay valid if `acl-pubsub-default` becomes `allchannels`, which allows fewer rules. Rules that
    /// leave nothing in the account count, too, which limits the time for parsing.
    ///
    /// @throws CommandException if they are invalid or too large
    void requireLoadable(List<String> lines, CommandTable table) {
        long remainingBytes = 3 * HeapBudget.USERS.bytesMax();
        var names = new HashSet<String>();
        for (var line : lines) {
            long wordBytes = HEAP_BYTES_PER_WORD
                    * line.chars().filter(next -> next == ' ').count();
            requireWithinHeapLimit(wordBytes, remainingBytes);
            if (line.chars().anyMatch(next -> next > 0xff)) {
                throw CommandException.error("A user has a character that is no byte");
            }
            var words = List.of(line.split(" "));
            if (words.isEmpty() || !names.add(words.getFirst())) {
                throw CommandException.error("A user has no name of its own");
            }
            remainingBytes -= AclUser.heapBytesWithoutRules(words.getFirst());
            var account = parseAccount(words, Account.NEW_USER_WITH_ALL_CHANNELS, table, remainingBytes);
            remainingBytes -= Math.max(wordBytes, account.heapBytes());
        }
    }

    /// Checks that lines are valid with `acl-pubsub-default allchannels`, which allows fewer rules.
    ///
    /// @throws CommandException see [#replaceAll]
    public void requireValidWithAllChannels(List<List<String>> lines, CommandTable table) {
        lines.forEach(line -> parseAccount(line, Account.NEW_USER_WITH_ALL_CHANNELS, table, Long.MAX_VALUE));
    }

    Map<String, Account> parseAccounts(List<List<String>> lines, CommandTable table) {
        Map<String, Account> accounts = new TreeMap<>();
        for (var line : lines) {
            var name = line.getFirst();
            if (accounts.put(name, parseAccount(line, initialAccount(), table, Long.MAX_VALUE)) != null) {
                throw CommandException.error("Duplicate user '" + name + "' found");
            }
        }
        accounts.putIfAbsent(DEFAULT_USER_NAME, Account.UNRESTRICTED);
        return accounts;
    }

    /// Parses a name and its rules. In a cluster, each change has the lines of all users, so unchanged ones are
    /// skipped.
    private Account parseAccount(List<String> line, Account initialAccount, CommandTable table, long bytesMax) {
        requireValidName(line.getFirst());
        var rules = line.subList(1, line.size());
        var user = usersByName.get(line.getFirst());
        var currentAccount = user == null ? null : user.account();
        if (currentAccount != null
                && List.of(currentAccount.toString().split(" ")).equals(rules)) {
            requireWithinHeapLimit(currentAccount.heapBytes(), bytesMax);
            return currentAccount;
        }
        return accountWithRules(rules, initialAccount, initialAccount, table, bytesMax, Long.MAX_VALUE);
    }

    /// The lines that would describe the users after a change, which the cluster has yet to agree on.
    ///
    /// @throws CommandException see [#applyRules]
    synchronized List<String> aclLinesAfterRules(String name, List<String> rules, CommandTable table) {
        Map<String, Account> accounts = new TreeMap<>();
        usersByName.forEach((known, user) -> accounts.put(known, user.account()));
        accounts.put(name, accountAfterRules(name, rules, table));
        return formatLines(accounts);
    }

    /// Validates lines that describe a new set of users, and returns the lines in normal form.
    ///
    /// @throws CommandException see [#replaceAll]
    public List<String> validateAndNormalize(List<List<String>> lines, CommandTable table) {
        return formatLines(parseAccounts(lines, table));
    }

    private static List<String> formatLines(Map<String, Account> accounts) {
        return accounts.entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .toList();
    }
}
