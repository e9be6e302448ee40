package io.redpoll.node.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.node.command.Authorization;
import io.redpoll.node.command.Authorization.Context;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.config.ConfigWords;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.LosslessUtf8;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A user that ACL rules describe. The object stays the same as long as the user exists; sessions refer to it.
public final class AclUser implements Authorization.UserWithRules {
    private static final int OBJECT_OVERHEAD_BYTES = 192;
    private static final int NAME_LENGTH_AFTER_REMOVAL_MAX = 256;

    private final AclLog denialLog;
    private volatile String name;
    private volatile Account account;

    /// Derived from the account, because the event loop reads it for each command.
    private volatile boolean isUnrestricted;

    private volatile long heapBytes;

    /// The result of [#configLineTokens()], which the configuration shares. Each change asks for the words of all
    /// users.
    @GuardedBy("this")
    private @Nullable List<String> configLineTokens;

    AclUser(String name, AclLog denialLog, Account account) {
        this.name = name;
        this.denialLog = denialLog;
        this.account = account;
        this.isUnrestricted = account.permissions().allowsEverything();
        this.heapBytes = heapBytesWithoutRules(name) + account.heapBytes();
    }

    @Override
    public String name() {
        return name;
    }

    /// Whether clients can log in as this user.
    public boolean isEnabled() {
        return account.isEnabled();
    }

    Account account() {
        return account;
    }

    synchronized void setAccount(Account newAccount) {
        configLineTokens = null;
        // A command that runs at the same time is checked by the old rules or by the new ones, but never unchecked.
        isUnrestricted = false;
        account = newAccount;
        isUnrestricted = newAccount.permissions().allowsEverything();
        heapBytes = heapBytesWithoutRules(name) + newAccount.heapBytes();
    }

    /// Drops all rules and most of a long name. The user is not charged any more, but a connection that closes slowly,
    /// or that logs in just now, still refers to it.
    void shrinkAfterRemoval() {
        var fullName = name;
        name = fullName.substring(0, Math.min(fullName.length(), NAME_LENGTH_AFTER_REMOVAL_MAX));
        setAccount(Account.NEW_USER);
    }

    /// The heap that a user takes without its rules. The configuration has a second copy of its text, and
    /// CONFIG REWRITE a quoted one.
    static long heapBytesWithoutRules(String name) {
        return OBJECT_OVERHEAD_BYTES + 2 * (name.length() + ConfigWords.escapeOverheadCharsMax(name));
    }

    /// An estimate of the heap that the user takes.
    long heapBytes() {
        return heapBytes;
    }

    @Override
    public boolean needsNoPassword() {
        var currentAccount = account;
        return currentAccount.takesAnyPassword() && currentAccount.isEnabled();
    }

    @Override
    public boolean isUnrestricted() {
        return isUnrestricted;
    }

    @Override
    public @Nullable CommandException permissionError(Call call, Context context) {
        if (isUnrestricted) {
            return null;
        }
        var transaction = context == Context.MULTI ? call.session().transaction() : null;
        int database = transaction == null ? call.session().db() : transaction.databaseAfterQueuedCommands();
        var matcher = PatternMatcher.beginCheck(call);
        var denial = findDenial(call.command(), call, database, call.keyPositions(), matcher);
        if (denial == null) {
            return null;
        }
        if (matcher.isWorkLimitExceeded()) {
            return CommandException.error("Too many keys or channels to compare with the ACL patterns of this user");
        }
        denialLog.logDenial(
                denial,
                context == Context.EXEC ? Context.MULTI : context,
                name,
                call.session().delegation().originSession());
        return denial.toClientError(name, context);
    }

    /// Why the user may not run a command; null if it may.
    ///
    /// @param keyPositions scratch space
    @Nullable
    Denial findDenial(
            Command command, Arguments call, int database, KeyPositions keyPositions, PatternMatcher matcher) {
        var currentAccount = account;
        var denial = currentAccount.permissions().findDenial(command, call, database, keyPositions, matcher);
        for (var selector : currentAccount.selectors()) {
            if (denial == null) {
                return null;
            }
            var selectorDenial = selector.findDenial(command, call, database, keyPositions, matcher);
            denial = selectorDenial == null || selectorDenial.takesPrecedenceOver(denial) ? selectorDenial : denial;
        }
        return denial;
    }

    /// Whether the user may subscribe to a channel or to a pattern.
    public boolean maySubscribe(Slice channelName, boolean isPattern) {
        var currentAccount = account;
        var matcher = PatternMatcher.beginCheck();
        return currentAccount.permissions().channels().allowsChannel(channelName, isPattern, matcher)
                || currentAccount.selectors().stream()
                        .anyMatch(selector -> selector.channels().allowsChannel(channelName, isPattern, matcher));
    }

    @Override
    public boolean mayRun(Call call) {
        return isUnrestricted
                || findDenial(
                                call.command(),
                                call,
                                call.session().db(),
                                call.keyPositions(),
                                PatternMatcher.beginCheck())
                        == null;
    }

    @Override
    public boolean mayReadEveryKey(Call call) {
        var currentAccount = account;
        var matcher = PatternMatcher.beginCheck();
        return mayReadEveryKey(currentAccount.permissions(), call, matcher)
                || currentAccount.selectors().stream().anyMatch(selector -> mayReadEveryKey(selector, call, matcher));
    }

    private static boolean mayReadEveryKey(Permissions permissions, Call call, PatternMatcher matcher) {
        return permissions.keys().allowsReadingAll()
                && permissions.findDenial(call.command(), call, call.session().db(), call.keyPositions(), matcher)
                        == null;
    }

    /// The user's name and rules, as one line.
    String nameAndRules() {
        return name + " " + account;
    }

    /// The words of [#nameAndRules()], decoded as [LosslessUtf8].
    synchronized List<String> configLineTokens() {
        if (configLineTokens == null) {
            var text = LosslessUtf8.decode(nameAndRules().getBytes(StandardCharsets.ISO_8859_1));
            configLineTokens = List.of(text.split(" "));
        }
        return configLineTokens;
    }

    /// The user as a line of the ACL file.
    @Override
    public String toString() {
        return "user " + nameAndRules();
    }
}
