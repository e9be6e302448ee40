package io.redpoll.node.command;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Creates calls of all commands from their syntax, with values that normal clients never send.
///
/// Most calls are valid except for one or two arguments, so that they pass the first checks. Used by one thread.
public final class RandomCalls {
    /// Commands that are never called, with the reason.
    private static final Map<String, String> EXCLUDED = Map.ofEntries(
            Map.entry("shutdown", "ends the node"),
            Map.entry("debug", "is there to break a node, and is disabled by default"),
            Map.entry("replicaof", "replaces all data"),
            Map.entry("slaveof", "replaces all data"),
            Map.entry("failover", "makes the replica the master"),
            Map.entry("client|pause", "stops all clients, as it is meant to"),
            Map.entry("client|kill", "closes the connection that measures"),
            Map.entry("migrate", "connects to any address"),
            Map.entry("config|set", "can take away the test's own access"));

    /// Commands that block the node for a while, or make a connection useless, are called this many times less often
    /// than other commands.
    private static final int RARITY = 60;

    private static final Set<String> RARE = Set.of(
            "bgrewriteaof",
            "bgsave",
            "client|reply",
            "flushall",
            "flushdb",
            "monitor",
            "psubscribe",
            "psync",
            "save",
            "ssubscribe",
            "subscribe",
            "swapdb",
            "sync");

    private static final int REPEATED_MAX = 20;
    private static final int MANY = 20_000;

    private final SplittableRandom random;
    private final RandomArguments values;
    private final List<Command> commands;

    /// @param dumps payloads of DUMP
    public RandomCalls(CommandTable table, List<byte[]> dumps, SplittableRandom random) {
        this.random = random;
        this.values = new RandomArguments(random, dumps);
        this.commands = table.allCommands().stream()
                .filter(command -> !command.hasSubcommands() && !EXCLUDED.containsKey(command.name))
                .toList();
    }

    /// The arguments of the next call.
    public List<byte[]> next() {
        var command = commands.get(random.nextInt(commands.size()));
        return RARE.contains(command.name) && random.nextInt(RARITY) > 0 ? next() : of(command);
    }

    /// Like [#next()], for a given command.
    public List<byte[]> of(Command command) {
        var words = new ArrayList<byte[]>();
        for (var name : command.name.split("\\|", -1)) {
            words.add(ascii(name));
        }
        all(command, command.syntax().arguments(), words);
        if (random.nextInt(30) == 0 && words.size() > 1) {
            words.removeLast();
        }
        if (random.nextInt(30) == 0) {
            words.add(values.text());
        }
        return words;
    }

    /// Like [#of(Command)], with the largest keys.
    public List<byte[]> onLarge(Command command) {
        values.onlyLargeKeys();
        return of(command);
    }

    /// A script that runs the call, with or without declared keys.
    public List<byte[]> inScript(List<byte[]> call) {
        var words = new ArrayList<byte[]>();
        words.add(ascii("eval"));
        words.add(ascii(
                random.nextInt(4) == 0
                        ? "for i=1,3 do redis.pcall(unpack(ARGV)) end return redis.pcall(unpack(ARGV))"
                        : "return redis.call(unpack(ARGV))"));
        words.add(ascii("0"));
        words.addAll(call);
        return words;
    }

    private void all(Command command, List<Argument> arguments, List<byte[]> words) {
        int counted = -1;
        for (var argument : arguments) {
            if (argument.isOptional() && random.nextInt(3) > 0) {
                continue;
            }
            int times = argument.isMultiple() ? times() : 1;
            if (counted >= 0 && argument.isMultiple() && random.nextInt(20) > 0) {
                words.set(counted, ascii(Integer.toString(times)));
            }
            counted = argument.name().startsWith("num") ? words.size() : -1;
            for (int i = 0; i < times; i++) {
                var token = argument.keyword();
                if (token != null && (i == 0 || argument.repeatsKeyword())) {
                    words.add(ascii(token));
                }
                one(command, argument, words);
            }
        }
    }

    private int times() {
        return random.nextInt(2_000) == 0 ? MANY : 1 + random.nextInt(1 + random.nextInt(REPEATED_MAX));
    }

    private void one(Command command, Argument argument, List<byte[]> words) {
        switch (argument.type()) {
            case PURE_TOKEN -> {}
            case ONEOF -> {
                var chosen = argument.nestedArguments()
                        .get(random.nextInt(argument.nestedArguments().size()));
                all(command, List.of(mandatory(chosen)), words);
            }
            case BLOCK -> all(command, argument.nestedArguments(), words);
            default -> words.add(value(command, argument));
        }
    }

    private static Argument mandatory(Argument argument) {
        return new Argument(
                argument.name(),
                argument.type(),
                argument.keyword(),
                false,
                argument.isMultiple(),
                argument.repeatsKeyword(),
                argument.nestedArguments());
    }

    private byte[] value(Command command, Argument argument) {
        var known = switch (command.group()) {
            case ARRAY -> knownOfArray(argument.name());
            case MODULE -> knownOfBloomFilter(argument.name());
            default -> known(argument.name());
        };
        if (known != null && random.nextInt(12) > 0) {
            return known;
        }
        return switch (argument.type()) {
            case KEY -> values.key(command.group());
            case INTEGER, UNIX_TIME -> values.integer();
            case DOUBLE -> values.decimal();
            default -> values.text();
        };
    }

    private byte @Nullable [] knownOfArray(String name) {
        return switch (name) {
            case "index", "start", "end" -> values.arrayIndex();
            case "size", "count", "limit" -> values.oneOf("1", "5", "50000", "100000", "9223372036854775807");
            case "pattern" -> values.pattern();
            default -> null;
        };
    }

    private byte @Nullable [] knownOfBloomFilter(String name) {
        return switch (name) {
            case "error_rate", "error" -> values.oneOf("0.01", "0.5", "1e-9", "1e-300");
            case "capacity" -> values.oneOf("1", "100", "1000000", "1073741824");
            case "expansion" -> values.oneOf("0", "1", "2", "32768");
            case "iterator" -> values.oneOf("0", "1", "145");
            default -> null;
        };
    }

    /// A meaningful value for an argument with this name; null if any value is possible.
    private byte @Nullable [] known(String name) {
        return switch (name) {
            case "timeout" -> values.oneOf("0.01", "0.001", "1", "0.05");
            case "milliseconds" -> values.oneOf("1", "20", "100000", "0", "-1", "9223372036854775807");
            case "serialized-value" -> values.dump();
            case "ttl" -> values.oneOf("0", "0", "100000", "1", "-1");
            case "id", "last-id", "lastid", "max-deleted-id", "threshold" -> values.streamId();
            case "start", "end", "stop", "min", "max" -> values.bound();
            case "group" -> values.oneOf("g1", "g2", "g3");
            case "consumer" -> values.oneOf("c1", "c2", "c3");
            case "field", "member", "member1", "member2", "element", "pivot" -> values.member();
            case "encoding" -> values.oneOf("u8", "i64", "u63", "i1", "u64", "i0", "i65", "u1");
            case "longitude", "latitude" -> values.oneOf("0", "13.361389", "38.115556", "-85", "85", "180", "-180");
            case "radius", "width", "height" -> values.oneOf("1", "200", "40000", "1e9", "1e308", "0", "-1");
            case "cursor" -> values.oneOf("0", "1", "17", "4611686018427387904", "18446744073709551615");
            case "index", "index1", "index2", "db", "destination-db" ->
                values.oneOf("0", "0", "1", "15", "16", "-1", "4294967296", "-2147483649");
            case "script" ->
                values.oneOf("return KEYS[1]", "return {ARGV, 1, false}", "return string.rep('x', 2^31)", "(");
            case "function-code" ->
                ascii("#!lua name=lib" + random.nextInt(9) + "\nredis.register_function('f" + random.nextInt(9)
                        + "', function(keys, args) return #args end)");
            case "function" -> ascii("f" + random.nextInt(9));
            case "command", "command-name" -> ascii(commands.get(random.nextInt(commands.size())).name);
            case "weight" -> values.decimal();
            case "min-idle-time", "numreplicas", "numlocal" -> values.oneOf("0", "1", "100");
            case "host", "ip" -> ascii("127.0.0.1");
            default -> null;
        };
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
