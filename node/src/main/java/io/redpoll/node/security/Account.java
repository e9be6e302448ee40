package io.redpoll.node.security;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// The result of all ACL rules of a user. Immutable.
///
/// @param isEnabled whether anybody can log in as this user
/// @param takesAnyPassword `nopass`
/// @param passwordHashes SHA-256 of each password, in lower-case hexadecimal digits
/// @param skipsSanitizing `skip-sanitize-payload`, which has no effect: RESTORE checks every payload
/// @param selectors further permissions; a command must be allowed by the user's own or by one of these
record Account(
        boolean isEnabled,
        boolean takesAnyPassword,
        List<String> passwordHashes,
        boolean skipsSanitizing,
        Permissions permissions,
        List<Permissions> selectors) {
    static final Account NEW_USER = new Account(false, false, List.of(), false, Permissions.NONE, List.of());

    /// A new user with `acl-pubsub-default allchannels`.
    static final Account NEW_USER_WITH_ALL_CHANNELS =
            NEW_USER.withPermissions(Permissions.NONE.withChannels(ChannelRules.EVERYTHING), List.of());

    /// The default user if nothing is configured.
    static final Account UNRESTRICTED = new Account(true, true, List.of(), false, Permissions.EVERYTHING, List.of());

    /// The heap size of the hash of a password.
    private static final long PASSWORD_HASH_HEAP_BYTES = 112;

    private static final String INVALID_HASH_MESSAGE =
            "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";

    /// Returns this account with one more rule applied.
    ///
    /// @param rule the rule, with one character for each byte; a selector with its parentheses is one rule
    /// @param initialAccount the account that the rule `reset` returns to
    Account withRule(String rule, CommandTable table, Account initialAccount) throws RuleException {
        if (rule.isEmpty()) {
            return this;
        }
        var operand = rule.substring(1);
        return switch (rule.charAt(0)) {
            case '>' -> withPasswordHash(hash(operand));
            case '#' -> withPasswordHash(requireValidHash(operand));
            case '<' -> withoutPasswordHash(hash(operand));
            case '!' -> withoutPasswordHash(requireValidHash(operand));
            case '(' -> withSelector(operand, table, initialAccount);
            default -> withKeywordRule(rule, table, initialAccount);
        };
    }

    private Account withKeywordRule(String rule, CommandTable table, Account initialAccount) throws RuleException {
        return switch (Ascii.toLowerCase(rule)) {
            case "on" -> withEnabled(true);
            case "off" -> withEnabled(false);
            case "nopass" -> new Account(isEnabled, true, List.of(), skipsSanitizing, permissions, selectors);
            case "resetpass" -> new Account(isEnabled, false, List.of(), skipsSanitizing, permissions, selectors);
            case "skip-sanitize-payload" -> withPayloadSanitizing(false);
            case "sanitize-payload" -> withPayloadSanitizing(true);
            case "clearselectors" -> withPermissions(permissions, List.of());
            case "reset" -> initialAccount;
            default -> withPermissions(permissions.withRule(rule, table), selectors);
        };
    }

    private Account withEnabled(boolean enabled) {
        return new Account(enabled, takesAnyPassword, passwordHashes, skipsSanitizing, permissions, selectors);
    }

    private Account withPayloadSanitizing(boolean sanitizes) {
        return new Account(isEnabled, takesAnyPassword, passwordHashes, !sanitizes, permissions, selectors);
    }

    private Account withPermissions(Permissions next, List<Permissions> nextSelectors) {
        return new Account(isEnabled, takesAnyPassword, passwordHashes, skipsSanitizing, next, nextSelectors);
    }

    private Account withSelector(String selectorText, CommandTable table, Account initialAccount) throws RuleException {
        if (!selectorText.endsWith(")")) {
            throw RuleException.syntaxError();
        }
        var selector = Permissions.NONE.withChannels(initialAccount.permissions.channels());
        for (var rule : selectorText.substring(0, selectorText.length() - 1).split(" ", -1)) {
            if (rule.endsWith(")")) {
                throw RuleException.syntaxError(); // in a file, the selector would end here
            }
            if (!rule.isEmpty()) {
                selector = selector.withRule(rule, table);
            }
        }
        Permissions.requireBelowRuleLimit(selectors.size());
        var next = new ArrayList<>(selectors);
        next.add(selector);
        return withPermissions(permissions, List.copyOf(next));
    }

    private Account withPasswordHash(String hash) throws RuleException {
        var next = new ArrayList<>(passwordHashes);
        if (!next.contains(hash)) {
            Permissions.requireBelowRuleLimit(next.size());
            next.add(hash);
        }
        return new Account(isEnabled, false, List.copyOf(next), skipsSanitizing, permissions, selectors);
    }

    private Account withoutPasswordHash(String hash) throws RuleException {
        var next = new ArrayList<>(passwordHashes);
        if (!next.remove(hash)) {
            throw new RuleException("The password you are trying to remove from the user does not exist");
        }
        return new Account(isEnabled, takesAnyPassword, List.copyOf(next), skipsSanitizing, permissions, selectors);
    }

    private static String requireValidHash(String hash) throws RuleException {
        if (!hash.matches("[0-9a-f]{64}")) {
            throw new RuleException(INVALID_HASH_MESSAGE);
        }
        return hash;
    }

    static String hash(String password) {
        var bytes = password.getBytes(StandardCharsets.ISO_8859_1);
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /// Whether somebody with this password can log in. Takes the same time for all wrong passwords.
    boolean acceptsPassword(Slice password) {
        return password.length() <= Slice.TEXT_BYTES_MAX && acceptsPassword(Users.toLatin1(password));
    }

    /// @param password with one character for each byte
    boolean acceptsPassword(String password) {
        var givenHash = hash(password).getBytes(StandardCharsets.US_ASCII);
        boolean isPasswordValid = takesAnyPassword;
        for (var hash : passwordHashes) {
            isPasswordValid |= MessageDigest.isEqual(hash.getBytes(StandardCharsets.US_ASCII), givenHash);
        }
        return isPasswordValid && isEnabled;
    }

    /// Whether a command without keys and channels is allowed.
    boolean mayRun(Command command) {
        return permissions.commands().allowsWithAnyArguments(command)
                || selectors.stream().anyMatch(selector -> selector.commands().allowsWithAnyArguments(command));
    }

    /// An account that can log in with any of these passwords, and has no permissions.
    ///
    /// @param passwords with one character for each byte
    static Account loginOnlyAccount(List<String> passwords) {
        var hashes = passwords.stream().map(Account::hash).toList();
        return new Account(true, false, hashes, false, Permissions.NONE, List.of());
    }

    /// The words that ACL GETUSER calls flags.
    List<String> flags(Dialect dialect) {
        var flags = new ArrayList<String>();
        flags.add(isEnabled ? "on" : "off");
        if (takesAnyPassword) {
            flags.add("nopass");
        }
        if (skipsSanitizing) {
            flags.add("skip-sanitize-payload");
        } else if (dialect.has(Behavior.ACL_SHOWS_SANITIZE_PAYLOAD)) {
            flags.add("sanitize-payload");
        }
        return flags;
    }

    /// An estimate of the heap that the account takes.
    long heapBytes() {
        return PASSWORD_HASH_HEAP_BYTES * passwordHashes.size()
                + permissions.heapBytes()
                + selectors.stream().mapToLong(Permissions::heapBytes).sum();
    }

    /// The format of ACL LIST: the rules that create this account from [#NEW_USER].
    String format(Dialect dialect) {
        var words = new ArrayList<>(flags(dialect));
        passwordHashes.forEach(hash -> words.add("#" + hash));
        words.add(permissions.format(dialect));
        selectors.forEach(selector -> words.add("(" + selector.format(dialect) + ")"));
        return String.join(" ", words);
    }

    /// The format of files, which is the same in all dialects.
    @Override
    public String toString() {
        return format(Dialect.COMMON);
    }
}
