package io.redpoll.cli.console;

import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigWords;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.ReplyReader;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Runs a command that a user has typed. Each command has its own connection, so it cannot affect later ones, and
/// closing the connection ends a command that blocks.
final class CommandLine {
    private static final int REPLY_BYTES_MAX = 64 << 10;
    private static final int TIMEOUT_SECONDS = 5;

    private final Session session;
    private final CommandDocs commandDocs;
    private final boolean isReadOnly;

    CommandLine(Session session, CommandDocs commandDocs, boolean isReadOnly) {
        this.session = session;
        this.commandDocs = commandDocs;
        this.isReadOnly = isReadOnly;
    }

    /// Returns the node and either the `reply` or a `warning`. After a warning, the request can be repeated with
    /// `confirmed`.
    ///
    /// @param requestBody has the `line` and, if the user has chosen one, the `node`
    JsonNode run(JsonNode requestBody) {
        var words = ConfigWords.splitBytes(requestBody.path("line").asString(""));
        if (words == null || words.isEmpty()) {
            throw new OperatorException(words == null ? "a quote is not closed" : "the command is missing");
        }
        var rules = lookUpRules(words);
        rules.requireAllowed(isReadOnly);
        if (isReadOnly && rules.commandName().equals("config|get")) {
            refuseReadingPasswords(words);
        }
        var chosenNodeName = requestBody.path("node").asString("");
        var node = chosenNodeName.isEmpty()
                ? chooseTargetNode(words)
                : HostAndPort.of(session.clusterMonitor.latestView().findNode(chosenNodeName));
        var result = Json.newObject().put("node", node.displayText());
        var warning = rules.confirmationWarning();
        return warning == null || requestBody.path("confirmed").asBoolean(false)
                ? send(node, rules.commandName(), words, result)
                : result.put("warning", warning);
    }

    /// Refuses CONFIG GET of a password, with which the user could write in another way. A pattern may match one.
    private static void refuseReadingPasswords(List<byte[]> words) {
        if (words.stream()
                .map(Replies::displayText)
                .anyMatch(name -> Config.isSecret(name) || name.equalsIgnoreCase("user") || !name.matches("[\\w-]+"))) {
            throw new OperatorException("with --read-only, CONFIG GET shows no passwords and accepts no patterns");
        }
    }

    /// Finds the command or its subcommand in the server's table.
    private CommandRules lookUpRules(List<byte[]> words) {
        var name = Replies.displayText(words.getFirst());
        var commandInfo =
                Replies.asList(Replies.asList(commandDocs.runCommandIntrospection(session, "INFO", words.getFirst()))
                        .getFirst());
        if (commandInfo.isEmpty() || name.contains("|")) {
            throw new OperatorException("unknown command '" + name + "'");
        }
        var subcommands = Replies.asList(commandInfo.getLast());
        if (words.size() > 1 && !subcommands.isEmpty()) {
            var subcommandName = Replies.displayText(words.get(1));
            commandInfo = subcommands.stream()
                    .map(Replies::asList)
                    .filter(each -> Replies.displayText(each.getFirst()).equalsIgnoreCase(name + "|" + subcommandName))
                    .findFirst()
                    .orElseThrow(() -> new OperatorException("unknown subcommand '" + subcommandName + "'"));
        }
        var flags = Stream.of(commandInfo.get(2), commandInfo.get(6))
                .flatMap(each -> Replies.asList(each).stream())
                .map(Replies::displayText)
                .toList();
        return new CommandRules(Replies.displayText(commandInfo.getFirst()), flags);
    }

    private HostAndPort chooseTargetNode(List<byte[]> words) {
        var getKeysArguments = new ArrayList<Object>(List.of("GETKEYS"));
        getKeysArguments.addAll(words);
        List<?> keys;
        try {
            keys = Replies.asList(commandDocs.runCommandIntrospection(session, getKeysArguments.toArray()));
        } catch (OperatorException e) {
            // COMMAND GETKEYS fails for a command without keys. Other errors must not send a command to any master.
            if (e instanceof NoAnswerException || ClusterAccess.isAuthError(e)) {
                throw e;
            }
            keys = List.of();
        }
        var view = session.clusterMonitor.latestView();
        return keys.isEmpty() ? Nodes.anyReachableMaster(view) : Nodes.masterOf(view, (byte[]) keys.getFirst());
    }

    private JsonNode send(HostAndPort node, String commandName, List<byte[]> words, ObjectNode result) {
        try (var connection = new ServerConnection(node, session.credentials, TIMEOUT_SECONDS * 1000)) {
            connection.call(List.of("READONLY")); // so that a replica serves reads
            var reader =
                    connection.sendForStreaming(words.toArray(byte[][]::new)).replyReader();
            var rawReply = reader.readReplyTruncatedTo(REPLY_BYTES_MAX);
            var reply = isReadOnly ? PasswordHashes.redact(commandName, rawReply) : rawReply;
            return result.put("reply", ReplyText.formatReply(reply))
                    .put("failed", reply instanceof ReplyReader.Status status && status.isError())
                    .put("cut", reader.isTruncated());
        } catch (SocketTimeoutException e) {
            throw new OperatorException(
                    "no reply from %s within %d s. A command that waits for data is cancelled; any other may still be running"
                            .formatted(node.displayText(), TIMEOUT_SECONDS));
        } catch (IOException e) {
            throw new OperatorException("no reply from %s: %s".formatted(node.displayText(), e.getMessage()));
        }
    }
}
