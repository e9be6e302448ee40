package io.redpoll.node.command;

import io.redpoll.proto.resp.RespWriter;
import java.util.ArrayList;
import java.util.List;

/// Writes what COMMAND DOCS says of a command: summary, version, complexity and the tree of its arguments.
public final class CommandDocs {
    private final RespWriter reply;
    private final int keySpecCount;
    private int nextKeySpecIndex;

    private CommandDocs(RespWriter reply, int keySpecCount) {
        this.reply = reply;
        this.keySpecCount = keySpecCount;
    }

    /// Writes the name, then the map with the documentation.
    public static void write(Command command, RespWriter reply) {
        var arguments = command.syntax().arguments();
        var subcommands = command.subcommands();
        reply.bulk(command.name);
        reply.map(4 + (arguments.isEmpty() ? 0 : 1) + (subcommands.isEmpty() ? 0 : 1));
        writeTextField("summary", command.summary(), reply);
        writeTextField("since", command.sinceVersion(), reply);
        writeTextField("group", command.group().protocolName(), reply);
        writeTextField("complexity", command.complexity(), reply);
        if (!subcommands.isEmpty()) {
            reply.bulk("subcommands");
            reply.map(subcommands.size());
            subcommands.forEach(subcommand -> write(subcommand, reply));
        }
        if (!arguments.isEmpty()) {
            reply.bulk("arguments");
            new CommandDocs(reply, command.keySpecs().size()).writeArguments(arguments);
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
        boolean hasKeySpec = argument.type() == ArgumentType.KEY && nextKeySpecIndex < keySpecCount;
        var token = argument.keyword();
        var flags = flagNames(argument);
        reply.map(2
                + (hasKeySpec ? 1 : 0)
                + (token == null ? 0 : 1)
                + (flags.isEmpty() ? 0 : 1)
                + (argument.nestedArguments().isEmpty() ? 0 : 1));
        writeTextField("name", argument.name(), reply);
        writeTextField("type", argument.type().protocolName(), reply);
        if (hasKeySpec) {
            reply.bulk("key_spec_index");
            reply.integer(nextKeySpecIndex++);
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
