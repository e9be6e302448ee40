package io.redpoll.node.differential;

import io.redpoll.testing.Reply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/// Removes from a reply what no server promises, such as the order of a set, and marks the numbers that depend on a
/// clock for [Tolerance]. Everything else is compared exactly.
final class ReplyRules {
    /// Not a RESP type: an integer that these rules recognize as a time or a duration in milliseconds.
    static final char MILLISECONDS = 'm';

    /// Like [#MILLISECONDS], in seconds.
    static final char SECONDS = 's';

    /// The script's hash in an error message. It is removed, because Valkey does not show it.
    private static final Pattern HASH_OF_SCRIPT = Pattern.compile(" script: [0-9a-f]{40}, on ");

    private static final Pattern COMPUTES_DECIMALS = Pattern.compile("h?incrbyfloat|increx|geo.*|b?z.*");
    private static final Pattern ORDERED_GEO = Pattern.compile("(?i).* (asc|desc)( .*)?");
    private static final Set<String> TIME_FIELDS = Set.of("inactive", "active-time");

    /// A node has no radix tree. And each server has its own moments at which it looks at a blocked consumer.
    private static final Set<String> HIDDEN_FIELDS = Set.of("radix-tree-nodes", "idle", "seen-time");

    /// In Redis, they depend on the order of the writes that have made the array.
    private static final Set<String> ARRAY_ALLOCATION_FIELDS = Set.of(
            "directory-size",
            "super-dir-entries",
            "dense-slices",
            "sparse-slices",
            "avg-dense-size",
            "avg-dense-fill",
            "avg-sparse-size");

    private static final Reply HIDDEN = new Reply('$', "…");

    private ReplyRules() {}

    /// Whether servers may round or write the command's decimal numbers differently.
    static boolean computesDecimals(Command command) {
        return COMPUTES_DECIMALS.matcher(command.name()).matches();
    }

    static Reply of(Command command, Reply original) {
        if (original.isError()) {
            return original.withText(HASH_OF_SCRIPT.matcher(original.text()).replaceFirst(" script: on "));
        }
        var reply = withSortedMaps(original);
        return switch (command.name()) {
            case "smembers", "sinter", "sunion", "sdiff", "keys", "hkeys", "hvals" -> sorted(reply);
            case "georadius", "georadius_ro", "georadiusbymember", "georadiusbymember_ro", "geosearch" ->
                ORDERED_GEO.matcher(command.toString()).matches() ? reply : sorted(reply);
            case "hgetall" -> sortedPairs(reply);
            case "scan", "sscan", "hscan", "zscan" ->
                reply.items().size() == 2 ? with(reply, 1, ReplyRules::sorted) : reply;
            case "srandmember", "hrandfield", "zrandmember", "randomkey", "spop" -> withoutValues(reply);
            case "ttl", "httl", "expiretime", "hexpiretime", "object|idletime" -> times(reply, SECONDS);
            case "pttl", "hpttl", "pexpiretime", "hpexpiretime" -> milliseconds(reply);
            case "xinfo|stream", "xinfo|consumers", "xpending", "xreadgroup" -> ofStream(reply);
            case "arinfo" -> withFields(reply, ARRAY_ALLOCATION_FIELDS, _ -> HIDDEN);
            default -> reply;
        };
    }

    /// @param key type, expiry time and value, from [DataReader]
    static Reply ofData(Reply key) {
        UnaryOperator<Reply> rule = switch (key.items().getFirst().text()) {
            case "set" -> ReplyRules::sorted;
            case "hash" -> fields -> sorted(milliseconds(fields));
            case "stream" -> ReplyRules::ofStream;
            default -> value -> value;
        };
        return with(with(key, 1, ReplyRules::milliseconds), 2, rule);
    }

    /// Hides what a master does not replicate: when a consumer was last active, and the cached count of a HyperLogLog.
    static Reply replicatedPart(Reply key) {
        var value = key.items().getLast();
        if (value.text().startsWith("HYLL") && value.text().length() >= 16) {
            return with(
                    key,
                    2,
                    _ -> value.withText(
                            value.text().substring(0, 8) + value.text().substring(16)));
        }
        return withFields(key, TIME_FIELDS, _ -> HIDDEN);
    }

    private static Reply ofStream(Reply reply) {
        return withDeliveryTimes(
                withFields(withFields(reply, TIME_FIELDS, ReplyRules::milliseconds), HIDDEN_FIELDS, _ -> HIDDEN));
    }

    /// Marks the time of each pending entry: an array that begins with an id and ends with a time and a count.
    private static Reply withDeliveryTimes(Reply reply) {
        var items = reply.items();
        int size = items.size();
        boolean isPending = (size == 3 || size == 4)
                && items.getFirst().type() == '$'
                && items.get(size - 2).isNumber()
                && items.getLast().isNumber();
        return isPending
                ? with(reply, size - 2, ReplyRules::milliseconds)
                : withEach(reply, ReplyRules::withDeliveryTimes);
    }

    /// Applies a rule to the numbers that follow one of the names, at any depth.
    private static Reply withFields(Reply reply, Set<String> names, UnaryOperator<Reply> rule) {
        if (!reply.hasItems()) {
            return reply;
        }
        var items = new ArrayList<Reply>();
        var name = "";
        for (var item : reply.items()) {
            items.add(names.contains(name) ? rule.apply(item) : withFields(item, names, rule));
            name = item.text();
        }
        return reply.withItems(items);
    }

    private static Reply milliseconds(Reply reply) {
        return times(reply, MILLISECONDS);
    }

    /// Marks all numbers as times, except for negative ones, which mean that there is no time.
    private static Reply times(Reply reply, char unit) {
        return reply.isNumber() && reply.number() >= 0
                ? new Reply(unit, reply.text())
                : withEach(reply, item -> times(item, unit));
    }

    private static Reply withSortedMaps(Reply original) {
        var reply = withEach(original, ReplyRules::withSortedMaps);
        return reply.type() == '%' ? sortedPairs(reply) : reply.type() == '~' ? sorted(reply) : reply;
    }

    private static Reply sorted(Reply reply) {
        return reply.withItems(reply.items().stream()
                .sorted(Comparator.comparing(ReplyRules::sortKey))
                .toList());
    }

    /// An array is sorted by its first item, because the others may be numbers that differ a little.
    private static String sortKey(Reply reply) {
        return reply.items().isEmpty() ? reply.text() : sortKey(reply.items().getFirst());
    }

    private static Reply sortedPairs(Reply reply) {
        var pairs = new ArrayList<Reply>();
        for (int i = 0; i < reply.items().size(); i += 2) {
            pairs.add(reply.withItems(
                    reply.items().subList(i, Math.min(i + 2, reply.items().size()))));
        }
        return reply.withItems(sorted(reply.withItems(pairs)).items().stream()
                .flatMap(pair -> pair.items().stream())
                .toList());
    }

    private static Reply withoutValues(Reply reply) {
        return reply.hasItems()
                ? withEach(reply, ReplyRules::withoutValues)
                : reply.type() == Reply.NIL ? reply : reply.withText(HIDDEN.text());
    }

    private static Reply withEach(Reply reply, UnaryOperator<Reply> rule) {
        return reply.hasItems()
                ? reply.withItems(reply.items().stream().map(rule).toList())
                : reply;
    }

    private static Reply with(Reply reply, int index, UnaryOperator<Reply> rule) {
        var items = new ArrayList<>(reply.items());
        items.set(index, rule.apply(items.get(index)));
        return reply.withItems(items);
    }
}
