package io.redpoll.node.security;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.error.CommandException;
import io.redpoll.proto.resp.RespWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.function.Supplier;

/// The ACL commands: users and their permissions.
public final class AclCommands implements Family {
    private static final int DEFAULT_PASSWORD_BITS = 256;
    private static final int PASSWORD_BITS_MAX = 4096;
    private static final int DEFAULT_LOG_ENTRY_COUNT = 10;

    /// How many copies of a user's text can exist while a reply is written.
    private static final int RULE_TEXT_COPIES_PER_REPLY = 4;

    private static final String NO_ACL_FILE_MESSAGE =
            "This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER"
                    + " command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in"
                    + " order to store users in the Redis configuration.";

    private final Users users;
    private final AclLog denialLog;
    private final UserChanges userChangeProposer;
    private final SecureRandom random = new SecureRandom();
    private final Supplier<CommandTable> commandTable;

    /// @param commandTable supplies the table of all commands
    public AclCommands(
            Users users, AclLog denialLog, UserChanges userChangeProposer, Supplier<CommandTable> commandTable) {
        this.users = users;
        this.denialLog = denialLog;
        this.userChangeProposer = userChangeProposer;
        this.commandTable = commandTable;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command acl = declareContainer("acl")
            .does("Commands for users and their permissions.")
            .since("6.0.0", "Depends on the subcommand.")
            .by(CommandHelp::replyWithHelp);

    final Command aclSetuser = runs("acl|setuser username [rule [rule ...]]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Creates a user or changes its rules.")
            .since("6.0.0", "O(N) where N is the number of rules")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::aclSetuser);

    /// Replies with OK. The rules take effect together, or none of them does; from the next command on they hold for
    /// all connections of the user. Connections that subscribe to a channel which is no longer allowed are closed.
    void aclSetuser(Call call) {
        call.markSecretFrom(3);
        call.requireArgumentsFitHeap(2);
        var rules = new ArrayList<String>();
        for (int i = 3; i < call.count(); i++) {
            rules.add(Users.toLatin1(call.at(i)));
        }
        userChangeProposer.setUser(call, Users.toLatin1(call.at(2)), rules, commandTable.get());
    }

    final Command aclDeluser = runs("acl|deluser username [username ...]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Removes users and closes their connections.")
            .since("6.0.0", "O(N) where N is the number of connections")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::aclDeluser);

    /// Replies with the number of users that were deleted.
    void aclDeluser(Call call) {
        call.requireArgumentsFitHeap(2);
        var names = new ArrayList<String>();
        for (int i = 2; i < call.count(); i++) {
            names.add(Users.toLatin1(call.at(i)));
        }
        userChangeProposer.removeUsers(call, names, commandTable.get());
    }

    final Command aclGetuser = runs("acl|getuser username", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Returns the rules of a user.")
            .since("6.0.0", "O(N) where N is the number of rules")
            .by(this::aclGetuser);

    /// Replies with a map, or nil if there is no such user.
    void aclGetuser(Call call) {
        var user = users.find(Users.toLatin1(call.at(2)));
        var reply = call.reply();
        if (user == null) {
            reply.nil();
            return;
        }
        call.memory().reserveHeap(RULE_TEXT_COPIES_PER_REPLY * user.heapBytes());
        var account = user.account();
        var dialect = call.dialect();
        var flags = account.flags(dialect);
        reply.map(3 + fieldCount(account.permissions(), dialect));
        reply.bulk("flags");
        reply.set(flags.size());
        flags.forEach(reply::bulk);
        reply.bulk("passwords");
        reply.array(account.passwordHashes().size());
        account.passwordHashes().forEach(reply::bulk);
        writePermissions(account.permissions(), dialect, reply);
        reply.bulk("selectors");
        reply.array(account.selectors().size());
        for (var selector : account.selectors()) {
            reply.map(fieldCount(selector, dialect));
            writePermissions(selector, dialect, reply);
        }
    }

    private static int fieldCount(Permissions permissions, Dialect dialect) {
        return showsDatabases(permissions, dialect) ? 4 : 3;
    }

    private static boolean showsDatabases(Permissions permissions, Dialect dialect) {
        return !permissions.databases().allowsAll() || !dialect.has(Behavior.ACL_GETUSER_OMITS_DATABASES);
    }

    /// Writes the map fields `commands`, `keys`, `channels` and `databases`.
    private static void writePermissions(Permissions permissions, Dialect dialect, RespWriter reply) {
        reply.bulk("commands");
        reply.bulk(permissions.commands().toString());
        reply.bulk("keys");
        reply.bulk(latin1Bytes(permissions.keys().toString()));
        reply.bulk("channels");
        reply.bulk(latin1Bytes(permissions.channels().toString()));
        if (showsDatabases(permissions, dialect)) {
            reply.bulk("databases");
            reply.bulk(
                    permissions.databases() == DatabaseRules.NONE
                            ? ""
                            : permissions.databases().toString());
        }
    }

    private static byte[] latin1Bytes(String latin1Text) {
        return latin1Text.getBytes(StandardCharsets.ISO_8859_1);
    }

    final Command aclList = runs("acl|list", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Lists the users with their rules, as in an ACL file.")
            .since("6.0.0", "O(N) where N is the number of users")
            .by(this::aclList);

    /// Replies with a line for each user.
    void aclList(Call call) {
        var allUsers = users.all();
        long largestBytes =
                allUsers.stream().mapToLong(AclUser::heapBytes).max().orElse(0);
        call.memory().reserveHeap(RULE_TEXT_COPIES_PER_REPLY * largestBytes);
        call.reply().array(allUsers.size());
        allUsers.forEach(user -> call.reply()
                .bulk(latin1Bytes("user " + user.name() + " " + user.account().format(call.dialect()))));
    }

    final Command aclUsers = runs("acl|users", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Lists the names of the users.")
            .since("6.0.0", "O(N) where N is the number of users")
            .by(this::aclUsers);

    /// Replies with the names in order.
    void aclUsers(Call call) {
        var allUsers = users.all();
        call.reply().array(allUsers.size());
        allUsers.forEach(user -> call.reply().bulk(latin1Bytes(user.name())));
    }

    final Command aclWhoami = runs("acl|whoami", NOSCRIPT, LOADING, STALE)
            .does("Returns the user name of this connection.")
            .since("6.0.0", "O(1)")
            .by(this::aclWhoami);

    /// Replies with the name.
    void aclWhoami(Call call) {
        call.reply().bulk(latin1Bytes(call.session().user().name()));
    }

    final Command aclCat = runs("acl|cat [category]", NOSCRIPT, LOADING, STALE)
            .does("Lists the categories of commands, or the commands of one.")
            .since("6.0.0", "O(N) where N is the number of commands")
            .by(this::aclCat);

    /// Replies with the names of categories or commands. A subcommand is written like `config|get`.
    void aclCat(Call call) {
        var reply = call.reply();
        requireAtMostOneArgument(call);
        if (call.count() == 2) {
            reply.array(Category.values().length);
            for (var category : Category.values()) {
                reply.bulk(category.protocolName());
            }
            return;
        }
        var categoryName = call.at(2).toString();
        for (var category : Category.values()) {
            if (category.protocolName().equals(Ascii.toLowerCase(categoryName))) {
                var commands = commandTable.get().allCommands().stream()
                        .filter(command -> command.categories().contains(category))
                        .toList();
                reply.array(commands.size());
                commands.forEach(command -> reply.bulk(command.name));
                return;
            }
        }
        throw CommandException.error("Unknown category '" + categoryName + "'");
    }

    private static void requireAtMostOneArgument(Call call) {
        if (call.count() > 3) {
            throw CommandException.error(
                    "unknown subcommand or wrong number of arguments for '" + call.at(1) + "'. Try ACL HELP.");
        }
    }

    final Command aclGenpass = runs("acl|genpass [bits:integer]", NOSCRIPT, LOADING, STALE)
            .does("Generates a random password.")
            .since("6.0.0", "O(1)")
            .by(this::aclGenpass);

    /// Replies with hexadecimal digits, four bits each.
    void aclGenpass(Call call) {
        requireAtMostOneArgument(call);
        long bits = DEFAULT_PASSWORD_BITS;
        if (call.count() > 2) {
            bits = call.longAt(2);
            if (bits <= 0 || bits > PASSWORD_BITS_MAX) {
                throw CommandException.error(
                        "ACL GENPASS argument must be the number of bits for the output password, a"
                                + " positive number up to " + PASSWORD_BITS_MAX);
            }
        }
        int hexDigitCount = (int) (bits + 3) / 4;
        var bytes = new byte[(hexDigitCount + 1) / 2];
        random.nextBytes(bytes);
        call.reply().bulk(HexFormat.of().formatHex(bytes).substring(0, hexDigitCount));
    }

    final Command aclLog = runs("acl|log [count|RESET]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Returns the log of refused logins and commands.")
            .since("6.0.0", "O(N) where N is the number of entries shown")
            .arity(-2)
            .by(this::aclLog);

    /// Replies with a map for each entry, the latest first; with RESET, replies with OK.
    void aclLog(Call call) {
        requireAtMostOneArgument(call);
        if (call.count() == 3 && call.at(2).is("RESET")) {
            denialLog.clear();
            call.reply().ok();
            return;
        }
        long count = DEFAULT_LOG_ENTRY_COUNT;
        if (call.count() > 2) {
            count = Math.clamp(call.longAt(2), 0, Integer.MAX_VALUE);
        }
        var entries = denialLog.latestEntries((int) count);
        call.reply().array(entries.size());
        entries.forEach(entry -> writeLogEntry(entry, call));
    }

    private static void writeLogEntry(AclLog.Entry entry, Call call) {
        var reply = call.reply();
        reply.map(10);
        reply.bulk("count");
        reply.integer(entry.repeatCount());
        reply.bulk("reason");
        reply.bulk(entry.reason().nameInAclLog());
        reply.bulk("context");
        reply.bulk(Ascii.toLowerCase(entry.context().name()));
        reply.bulk("object");
        reply.bulk(latin1Bytes(entry.deniedObject()));
        reply.bulk("username");
        reply.bulk(latin1Bytes(entry.userName()));
        reply.bulk("age-seconds");
        reply.real((call.nowOrWallClockMs() - entry.createdAtMs()) / 1000.0);
        reply.bulk("client-info");
        reply.bulk(latin1Bytes(entry.clientInfo()));
        reply.bulk("entry-id");
        reply.integer(entry.id());
        reply.bulk("timestamp-created");
        reply.integer(entry.createdAtMs());
        reply.bulk("timestamp-last-updated");
        reply.integer(entry.updatedAtMs());
    }

    final Command aclDryrun = runs("acl|dryrun username command [arg [arg ...]]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Checks whether a user may run a command, without running it.")
            .since("7.0.0", "O(1)")
            .by(this::aclDryrun);

    /// Replies with OK, or the reason as text.
    void aclDryrun(Call call) {
        call.markSecretFrom(4);
        var user = users.find(Users.toLatin1(call.at(2)));
        if (user == null) {
            throw CommandException.error("User '" + call.at(2) + "' not found");
        }
        var command = commandTable.get().find(call.at(3));
        if (command == null) {
            throw CommandException.error("Command '" + call.at(3) + "' not found");
        }
        var subcommand = command.hasSubcommands() && call.count() > 4 ? command.subcommand(call.at(4)) : null;
        if (subcommand == null && command.hasSubcommands() && call.count() > 4) {
            throw CommandException.error("Command '" + call.at(3) + "' not found");
        }
        var checkedCommand = subcommand == null ? command : subcommand;
        if (!checkedCommand.acceptsArgumentCount(call.count() - 3)) {
            throw CommandException.wrongNumberOfArguments(checkedCommand.name);
        }
        var denial = user.findDenial(
                checkedCommand, call.from(3), call.session().db(), call.keyPositions(), PatternMatcher.beginCheck());
        if (denial == null) {
            call.reply().ok();
        } else {
            call.reply().bulk(latin1Bytes(denial.dryRunExplanation(user.name())));
        }
    }

    final Command aclLoad = runs("acl|load", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Reads the ACL file again.")
            .since("6.0.0", "O(N) where N is the number of users")
            .by(this::aclLoad);

    /// Replies with OK. Users that are not in the file are removed. Their connections are closed, and so are those
    /// that subscribe to a channel which is no longer allowed.
    void aclLoad(Call call) {
        try {
            userChangeProposer.loadAclFile(call, requireAclFile(), commandTable.get());
        } catch (IOException e) {
            throw CommandException.error("Error loading ACLs, opening file: " + e.getMessage());
        }
    }

    final Command aclSave = runs("acl|save", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Writes the users to the ACL file.")
            .since("6.0.0", "O(N) where N is the number of users")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::aclSave);

    /// Replies with OK when the file is on disk.
    void aclSave(Call call) {
        try {
            userChangeProposer.saveAclFile(requireAclFile());
        } catch (IOException e) {
            throw CommandException.error(
                    "There was an error trying to save the ACLs. Please check the server logs for more"
                            + " information: " + e.getMessage());
        }
        call.reply().ok();
    }

    private AclFile requireAclFile() {
        var file = userChangeProposer.aclFile();
        if (file == null) {
            throw CommandException.error(NO_ACL_FILE_MESSAGE);
        }
        return file;
    }

    final Command aclHelp = runs("acl|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("6.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
