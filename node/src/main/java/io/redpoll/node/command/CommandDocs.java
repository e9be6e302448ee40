package io.redpoll.node.command;

import io.redpoll.proto.resp.RespWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Writes what COMMAND DOCS says of a command: summary, version, complexity and the tree of its arguments.
public final class CommandDocs {
    private final RespWriter reply;
    private final List<KeyAccess> keyAccesses;
    private int nextKeySpecIndex;

    private CommandDocs(RespWriter reply, List<KeyAccess> keyAccesses) {
        this.reply = reply;
        this.keyAccesses = keyAccesses;
    }

    /// Writes the name, then the map with the documentation.
    public static void write(Command command, RespWriter reply) {
        var declaration = command.declaration();
        var deprecation = declaration.deprecation;
        var arguments = declaration.documentedSyntax.arguments();
        var subcommands = command.subcommands();
        reply.bulk(command.name);
        int flagFieldCount = deprecation != null ? 3 : command.has(Flag.SYSTEM) ? 1 : 0;
        reply.map(4 + flagFieldCount + (arguments.isEmpty() ? 0 : 1) + (subcommands.isEmpty() ? 0 : 1));
        writeTextField("summary", command.summary(), reply);
        writeTextField("since", command.sinceVersion(), reply);
        writeTextField(
                "group",
                Objects.requireNonNullElse(declaration.documentedGroup, command.group())
                        .protocolName(),
                reply);
        writeTextField("complexity", command.complexity(), reply);
        if (flagFieldCount > 0) {
            reply.bulk("doc_flags");
            reply.set(1);
            reply.simple(deprecation == null ? "syscmd" : "deprecated");
        }
        if (deprecation != null) {
            writeTextField("deprecated_since", deprecation.since(), reply);
            writeTextField("replaced_by", deprecation.replacement(), reply);
        }
        if (!subcommands.isEmpty()) {
            reply.bulk("subcommands");
            reply.map(subcommands.size());
            subcommands.forEach(subcommand -> write(subcommand, reply));
        }
        if (!arguments.isEmpty()) {
            reply.bulk("arguments");
            new CommandDocs(reply, command.keyAccesses()).writeArguments(arguments);
        }
    }

    private static void writeTextField(String name, String value, RespWriter reply) {
        reply.bulk(name);
        reply.bulk(value);
    }

    private void writeArguments(List<Argument> arguments) {
        reply.array(arguments.size());
        arguments.forEach(this::writeArgument);
    }

    private void writeArgument(Argument argument) {
        // A channel or a cursor is routed like a key, but is none.
        var type = argument.type() == ArgumentType.KEY && keyAccesses.contains(KeyAccess.NAMES)
                ? ArgumentType.STRING
                : argument.type();
        boolean hasKeySpec = type == ArgumentType.KEY && !keyAccesses.isEmpty();
        var token = argument.keyword();
        var flags = flagNames(argument);
        reply.map(3 + (hasKeySpec ? 1 : 0) + (token == null ? 0 : 1) + (flags.isEmpty() ? 0 : 1));
        writeTextField("name", argument.name(), reply);
        writeTextField("type", type.protocolName(), reply);
        if (argument.nestedArguments().isEmpty()) {
            writeTextField("display_text", argument.name(), reply);
        }
        if (hasKeySpec) {
            reply.bulk("key_spec_index");
            reply.integer(Math.min(nextKeySpecIndex++, keyAccesses.size() - 1)); // the last one may cover several
        }
        if (token != null) {
            writeTextField("token", token, reply);
        }
        if (!flags.isEmpty()) {
            reply.bulk("flags");
            reply.set(flags.size());
            flags.forEach(reply::simple);
        }
        if (!argument.nestedArguments().isEmpty()) {
            reply.bulk("arguments");
            writeArguments(argument.nestedArguments());
        }
    }

    private static List<String> flagNames(Argument argument) {
        var flags = new ArrayList<String>();
        if (argument.isOptional()) {
            flags.add("optional");
        }
        if (argument.isMultiple()) {
            flags.add("multiple");
        }
        if (argument.repeatsKeyword()) {
            flags.add("multiple_token");
        }
        return flags;
    }
}
