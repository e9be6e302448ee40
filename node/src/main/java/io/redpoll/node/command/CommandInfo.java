package io.redpoll.node.command;

import io.redpoll.node.command.KeySpec.Behind;
import io.redpoll.node.command.KeySpec.Counted;
import io.redpoll.node.command.KeySpec.HalfAfter;
import io.redpoll.node.command.KeySpec.Range;
import io.redpoll.node.command.KeySpec.Rest;
import io.redpoll.node.command.KeySpec.Unknown;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.proto.resp.RespWriter;
import java.util.ArrayList;
import java.util.List;

/// Writes what COMMAND INFO says of a command: ten fields, the last of which contains its subcommands in the same
/// format.
public final class CommandInfo {
    private static final int REPLY_FIELD_COUNT = 10;

    private CommandInfo() {}

    public static void write(Command command, Dialect dialect, RespWriter reply) {
        reply.array(REPLY_FIELD_COUNT);
        reply.bulk(command.name);
        reply.integer(command.arity);
        var flags = flagNames(command);
        if (dialect.has(Behavior.COMMAND_INFO_SAYS_SKIP_COMMANDLOG)) {
            flags.replaceAll(flag -> flag.replace("skip_slowlog", "skip_commandlog"));
        }
        writeStringSet(flags, reply);
        reply.integer(command.firstKeyIndex);
        reply.integer(command.lastKeyIndex);
        reply.integer(command.keyStep);
        writeStringSet(categoryNames(command), reply);
        reply.set(command.clientTips().size());
        command.clientTips().forEach(reply::bulk);
        var specs = command.keySpecs();
        reply.set(specs.size());
        for (int i = 0; i < specs.size(); i++) {
            writeKeySpec(specs.get(i), keySpecFlags(command, i), reply);
        }
        var subcommands = command.subcommands();
        if (subcommands.isEmpty()) {
            reply.set(0);
            return;
        }
        reply.array(subcommands.size());
        subcommands.forEach(subcommand -> write(subcommand, dialect, reply));
    }

    /// The flags by Redis's names, including those for reading, writing and movable keys.
    static List<String> flagNames(Command command) {
        var flagNames = new ArrayList<String>();
        if (command.isWrite) {
            flagNames.add("write");
        }
        if (command.isRead) {
            flagNames.add("readonly");
        }
        command.flags().stream()
                .map(Flag::protocolName)
                .filter(word -> !word.isEmpty())
                .forEach(flagNames::add);
        if (command.hasMovableKeys) {
            flagNames.add("movablekeys");
        }
        return flagNames;
    }

    static List<String> categoryNames(Command command) {
        return command.categories().stream()
                .map(category -> "@" + category.protocolName())
                .toList();
    }

    private static void writeStringSet(List<String> words, RespWriter reply) {
        reply.set(words.size());
        words.forEach(reply::simple);
    }

    private static List<String> keySpecFlags(Command command, int specIndex) {
        var flags = new ArrayList<>(command.keyFlagNames(command.keyAccesses().get(specIndex)));
        if (command.keySpecs().get(specIndex) instanceof Rest) {
            flags.add("incomplete");
        }
        // If the specifications find all keys, the command has its own method only to find the access.
        if (command.declaration().customKeyFinder != null
                && command.keySpecs().stream().allMatch(KeySpec::locatesKeysByItself)) {
            flags.add("variable_flags");
        }
        return flags;
    }

    private static void writeKeySpec(KeySpec spec, List<String> flags, RespWriter reply) {
        reply.map(3);
        reply.bulk("flags");
        writeStringSet(flags, reply);
        switch (spec) {
            case Range range -> {
                writeBeginSearchSpec("index", "index", range.firstKeyIndex(), reply);
                writeFindKeysSpec(
                        "range", reply, "lastkey", range.lastKeyOffset(), "keystep", range.keyStep(), "limit", 0);
            }
            case Counted counted -> {
                writeBeginSearchSpec("index", "index", counted.numkeysIndex(), reply);
                writeFindKeysSpec("keynum", reply, "keynumidx", 0, "firstkey", 1, "keystep", counted.keyStep());
            }
            case Behind behind -> {
                writeKeySpecPartHeader("begin_search", "keyword", 2, reply);
                reply.bulk("keyword");
                reply.bulk(behind.keyword());
                reply.bulk("startfrom");
                reply.integer(behind.searchStartIndex());
                writeFindKeysSpec("range", reply, "lastkey", 0, "keystep", 1, "limit", 0);
            }
            case HalfAfter half -> {
                writeKeySpecPartHeader("begin_search", "keyword", 2, reply);
                reply.bulk("keyword");
                reply.bulk(half.keyword());
                reply.bulk("startfrom");
                reply.integer(half.searchStartIndex());
                writeFindKeysSpec("range", reply, "lastkey", -1, "keystep", 1, "limit", 2);
            }
            case Rest rest -> {
                writeKeySpecPartHeader("begin_search", "keyword", 2, reply);
                reply.bulk("keyword");
                reply.bulk(rest.keyword());
                reply.bulk("startfrom");
                reply.integer(-2);
                writeFindKeysSpec("range", reply, "lastkey", -1, "keystep", 1, "limit", 0);
            }
            case Unknown unknown -> {
                writeKeySpecPartHeader("begin_search", "unknown", 0, reply);
                writeKeySpecPartHeader("find_keys", "unknown", 0, reply);
            }
        }
    }

    private static void writeBeginSearchSpec(String type, String fieldName, int fieldValue, RespWriter reply) {
        writeKeySpecPartHeader("begin_search", type, 1, reply);
        reply.bulk(fieldName);
        reply.integer(fieldValue);
    }

    private static void writeFindKeysSpec(
            String type,
            RespWriter reply,
            String firstName,
            int firstValue,
            String secondName,
            int secondValue,
            String thirdName,
            int thirdValue) {
        writeKeySpecPartHeader("find_keys", type, 3, reply);
        reply.bulk(firstName);
        reply.integer(firstValue);
        reply.bulk(secondName);
        reply.integer(secondValue);
        reply.bulk(thirdName);
        reply.integer(thirdValue);
    }

    private static void writeKeySpecPartHeader(String partName, String type, int fieldCount, RespWriter reply) {
        reply.bulk(partName);
        reply.map(2);
        reply.bulk("type");
        reply.bulk(type);
        reply.bulk("spec");
        reply.map(fieldCount);
    }
}
