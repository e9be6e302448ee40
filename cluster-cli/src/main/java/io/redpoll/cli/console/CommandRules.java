package io.redpoll.cli.console;

import io.redpoll.cli.terminal.OperatorException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What the command line does with a command: run it, ask first, or refuse it.
///
/// @param commandName as in COMMAND INFO, such as `config|get`
/// @param flagsAndAclCategories the command's flags and ACL categories
record CommandRules(String commandName, List<String> flagsAndAclCategories) {
    /// Commands that change nothing, although they lack the flag `readonly`. A command that is added to the server
    /// later counts as a change until it is listed here.
    private static final Set<String> HARMLESS_COMMANDS = parseNames("""
            ping echo time info role lastsave command command|count command|docs command|getkeys
            command|getkeysandflags command|info command|list config|get module|list
            acl|cat acl|dryrun acl|genpass acl|getuser acl|list acl|users acl|whoami
            client|getname client|id client|info client|list
            cluster|count-failure-reports cluster|countkeysinslot cluster|getkeysinslot cluster|getslotmigrations
            cluster|info cluster|keyslot cluster|links cluster|myid cluster|myshardid cluster|nodes cluster|replicas
            cluster|shards cluster|slaves cluster|slot-stats cluster|slots
            commandlog|get commandlog|len slowlog|get slowlog|len hotkeys|get
            latency|doctor latency|graph latency|histogram latency|history latency|latest
            memory|doctor memory|malloc-stats memory|stats
            function|dump function|list function|stats script|exists script|show
            pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub""");

    /// Commands that have an effect only on their own connection.
    private static final Set<String> CONNECTION_STATE_COMMANDS = parseNames("""
            auth hello reset quit select readonly readwrite asking multi exec discard watch unwatch wait waitaof
            replconf script|debug client|caching client|capa client|import-source client|no-evict client|no-touch
            client|reply client|setinfo client|setname client|strict client|tracking""");

    /// Commands whose replies do not end.
    private static final Set<String> STREAMING_COMMANDS = parseNames("""
            monitor sync psync subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe""");

    /// Even those that cannot write may call administrative commands.
    private static final Set<String> SCRIPT_COMMANDS = parseNames("eval evalsha fcall eval_ro evalsha_ro fcall_ro");

    /// Commands that delete code, although they are not in the category `@dangerous`.
    private static final Set<String> CODE_DELETING_COMMANDS =
            parseNames("script|flush function|flush function|delete function|restore");

    private static Set<String> parseNames(String text) {
        return Set.of(text.split("\\s+", -1));
    }

    /// @throws OperatorException if the command line does not run this command
    void requireAllowed(boolean isReadOnly) {
        if (CONNECTION_STATE_COMMANDS.contains(commandName)) {
            throw new OperatorException(
                    "each command has its own connection here, so this one would have no effect:" + " use redis-cli");
        }
        if (STREAMING_COMMANDS.contains(commandName)) {
            throw new OperatorException("the command line shows only one reply: use the page Monitor or redis-cli");
        }
        if (isReadOnly
                && !isHarmless()
                && (!flagsAndAclCategories.contains("readonly") || SCRIPT_COMMANDS.contains(commandName))) {
            throw new OperatorException("the console was started with --read-only");
        }
    }

    /// Why the user must confirm the command; null if it runs at once.
    @Nullable
    String confirmationWarning() {
        if (isHarmless()) {
            return null;
        }
        if (SCRIPT_COMMANDS.contains(commandName)) {
            return "A script can run any command that you may run, and can keep other clients waiting.";
        }
        if (!flagsAndAclCategories.contains("@dangerous") && !CODE_DELETING_COMMANDS.contains(commandName)) {
            return null;
        }
        return flagsAndAclCategories.contains("readonly")
                ? "This command can take long if there is much data."
                : "This command can delete data, change the cluster or disturb its clients.";
    }

    private boolean isHarmless() {
        return HARMLESS_COMMANDS.contains(commandName) || commandName.endsWith("|help");
    }
}
