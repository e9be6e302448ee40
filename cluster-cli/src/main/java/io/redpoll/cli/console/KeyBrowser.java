package io.redpoll.cli.console;

import static io.redpoll.cli.console.Replies.displayText;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.cli.activity.KeyName;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Finds keys, and shows their values. Each command returns a small part, so none blocks a node.
final class KeyBrowser {
    private static final int TIMEOUT_MS = 5_000;
    private static final int FOUND_KEYS_MAX = 100;
    private static final int SCAN_COUNT = 500;
    private static final int PAGE_ELEMENTS_MAX = 100;
    private static final long PAGE_BYTES_MAX = 4 << 20;
    private static final String NO_ACCESS_TEXT = "no access";
    private static final int TEXT_BYTES_MAX = 16 << 10;

    /// So many pending entries are shown for a group, and for so many groups.
    private static final int PENDING_ENTRIES_SHOWN_MAX = 20;

    /// A search returns after this time, even if it has found nothing, and continues with the next request.
    private static final long SEARCH_TIMEOUT_NS = 500_000_000;

    /// The cursor at the first key of the first shard.
    private static final String START_CURSOR = "0-0";

    private final Session session;

    KeyBrowser(Session session) {
        this.session = session;
    }

    /// The next keys that match, and roughly how many keys were `examined`. Masters that do not answer are left out. If
    /// a key has exactly the wanted name, the first reply has only that key, because finding it needs no search.
    ///
    /// @param wanted a key prefix or, if it contains a `*`, a pattern as in SCAN
    /// @param cursor the cursor from the previous reply; null for the first keys
    JsonNode findKeys(String wanted, @Nullable String cursor) {
        long beganNs = System.nanoTime();
        var masters = Nodes.masterIds(session.monitor.view());
        var place = (cursor == null ? START_CURSOR : cursor).split("-", 2);
        int shard = Integer.parseInt(place[0]);
        var position = place[1];
        var match = toScanPattern(wanted);
        var root = Json.newObject();
        var list = root.putArray("keys");
        var exact = cursor == null && !wanted.isEmpty() ? lookUpExactKey(wanted.getBytes(UTF_8)) : null;
        if (exact != null) {
            list.add(exact);
            return root.put("cursor", START_CURSOR);
        }
        long examined = 0;
        while (shard < masters.size()
                && list.size() < FOUND_KEYS_MAX
                && System.nanoTime() - beganNs < SEARCH_TIMEOUT_NS) {
            var view = session.monitor.view();
            if (view.status(masters.get(shard)) == null) {
                shard++;
                position = "0";
                continue;
            }
            try (var resp = new ServerConnection(view.address(masters.get(shard)), session.credentials)) {
                do {
                    var reply = resp.callBytes(
                            TIMEOUT_MS,
                            List.of(Pipeline.toArguments(
                                    "SCAN",
                                    position.getBytes(UTF_8),
                                    "MATCH",
                                    match.getBytes(UTF_8),
                                    "COUNT",
                                    SCAN_COUNT)));
                    if (!(reply instanceof List<?> parts && parts.getLast() instanceof List<?> keys)) {
                        throw new OperatorException(Replies.requireNoError(reply));
                    }
                    position = new String((byte[]) parts.getFirst(), US_ASCII);
                    examined += SCAN_COUNT;
                    for (var key : keys) {
                        list.add(readSummary(resp, (byte[]) key));
                    }
                } while (!position.equals("0")
                        && list.size() < FOUND_KEYS_MAX
                        && System.nanoTime() - beganNs < SEARCH_TIMEOUT_NS);
            } catch (NoAnswerException e) {
                position = "0";
            }
            shard += position.equals("0") ? 1 : 0;
        }
        if (shard < masters.size()) {
            root.put("cursor", shard + "-" + position);
        }
        return root.put("examined", examined);
    }

    /// The key with this name; null if there is none, or if its master does not answer or refuses the command.
    private @Nullable ObjectNode lookUpExactKey(byte[] key) {
        var view = session.monitor.view();
        try {
            var master = Nodes.masterIdOf(view, key);
            if (view.status(master) == null) {
                return null;
            }
            try (var resp = new ServerConnection(view.address(master), session.credentials)) {
                return callForNumber(resp, "EXISTS", key) > 0 ? readSummary(resp, key) : null;
            }
        } catch (OperatorException unknown) {
            return null;
        }
    }

    static String toScanPattern(String wanted) {
        return wanted.contains("*") ? wanted : wanted.replaceAll("[\\\\\\[\\]?]", "\\\\$0") + "*";
    }

    private static ObjectNode readSummary(ServerConnection resp, byte[] key) {
        resp.send(Pipeline.toArguments("TYPE", key));
        resp.send(Pipeline.toArguments("PTTL", key));
        resp.send(Pipeline.toArguments("MEMORY", "USAGE", key));
        var replies = resp.readReplies(3);
        return Json.newObject()
                .put("key", KeyName.displayText(key))
                .put("id", KeyName.of(key).urlSafeId())
                .put("type", String.valueOf(replies.get(0)).replaceFirst("^\\(error\\) NOPERM.*", NO_ACCESS_TEXT))
                .put("ttlMs", replies.get(1) instanceof Long ttl ? ttl : -1)
                .put("bytes", replies.get(2) instanceof Long bytes ? bytes : 0);
    }

    /// A key with a part of its value.
    ///
    /// @param from the position at which the part begins, taken from the previous reply; empty for the beginning
    JsonNode readValuePage(String id, String from) {
        var key = KeyName.decodeId(id);
        try (var resp = new ServerConnection(Nodes.masterOf(session.monitor.view(), key), session.credentials)) {
            var root = readSummary(resp, key);
            root.put("node", resp.address().displayText());
            switch (root.get("type").asString()) {
                case NO_ACCESS_TEXT -> throw new OperatorException("this user has no access to the key");
                case "none" -> throw new OperatorException("the key does not exist any more");
                case "string" -> putString(resp, key, root);
                case "list" -> putPageByIndex(resp, key, from, root, "LLEN", "LRANGE", 1);
                case "zset" -> putPageByIndex(resp, key, from, root, "ZCARD", "ZRANGE", 2);
                case "hash" -> putPageByCursor(resp, key, from, root, "HLEN", "HSCAN", 2);
                case "set" -> putPageByCursor(resp, key, from, root, "SCARD", "SSCAN", 1);
                case "stream" -> putStreamPage(resp, key, from, root);
                default -> root.put("text", "Values of this type are not shown.");
            }
            return root;
        }
    }

    /// One field of a hash, or one member of a set or sorted set, as `rows`; no rows if it does not exist.
    JsonNode readElement(String id, String name) {
        var key = KeyName.decodeId(id);
        var element = name.getBytes(UTF_8);
        try (var resp = new ServerConnection(Nodes.masterOf(session.monitor.view(), key), session.credentials)) {
            var root = readSummary(resp, key);
            switch (root.get("type").asString()) {
                case NO_ACCESS_TEXT -> throw new OperatorException("this user has no access to the key");
                case "hash" -> putElementRow(root, element, Replies.callOrThrow(resp, "HGET", key, element));
                case "zset" -> putElementRow(root, element, Replies.callOrThrow(resp, "ZSCORE", key, element));
                case "set" ->
                    putRows(root, callForNumber(resp, "SISMEMBER", key, element) > 0 ? List.of(element) : List.of(), 1);
                default -> throw new OperatorException("the key was deleted, or has another type now");
            }
            return root;
        }
    }

    private static void putElementRow(ObjectNode to, byte[] element, @Nullable Object value) {
        putRows(to, value == null ? List.of() : List.of(element, value), 2);
    }

    private static void putString(ServerConnection resp, byte[] key, ObjectNode to) {
        to.put("length", callForNumber(resp, "STRLEN", key));
        var value = (byte[]) callNonNull(resp, "GETRANGE", key, "0", Integer.toString(TEXT_BYTES_MAX - 1));
        var shown = KeyName.displayText(value);
        boolean isText = shown.equals(new String(value, UTF_8)) || isMultilineText(value);
        to.put("text", isText ? new String(value, UTF_8) : shown);
        to.put("editable", isText && to.get("length").asLong() == value.length);
    }

    /// Whether a value is UTF-8 text without control characters other than tabs and newlines.
    private static boolean isMultilineText(byte[] value) {
        var text = new String(value, UTF_8);
        var line = text.replaceAll("[\\t\\n]", "");
        return Arrays.equals(text.getBytes(UTF_8), value)
                && KeyName.displayText(line.getBytes(UTF_8)).equals(line);
    }

    private static void putPageByIndex(
            ServerConnection resp,
            byte[] key,
            String from,
            ObjectNode to,
            String lengthCommand,
            String rangeCommand,
            int width) {
        long first = from.isEmpty() ? 0 : Long.parseLong(from);
        long count = callForNumber(resp, lengthCommand, key);
        to.put("length", count);
        long next = first + pageSize(to);
        var words = new ArrayList<Object>(List.of(rangeCommand, key, Long.toString(first), Long.toString(next - 1)));
        if (width == 2) {
            words.add("WITHSCORES");
        }
        putRows(to, (List<?>) callNonNull(resp, words.toArray()), width);
        if (next < count) {
            to.put("next", Long.toString(next));
        }
    }

    /// How many elements to read at once: fewer if they are large, because they must fit into the heap.
    ///
    /// @param key has the `bytes` and the `length` of the key
    private static int pageSize(ObjectNode key) {
        long elementBytes =
                key.get("bytes").asLong() / Math.max(1, key.get("length").asLong());
        return Math.clamp(PAGE_BYTES_MAX / Math.max(1, elementBytes), 1, PAGE_ELEMENTS_MAX);
    }

    private static void putPageByCursor(
            ServerConnection resp,
            byte[] key,
            String from,
            ObjectNode to,
            String lengthCommand,
            String scanCommand,
            int width) {
        to.put("length", callForNumber(resp, lengthCommand, key));
        var reply = (List<?>) callNonNull(
                resp, scanCommand, key, from.isEmpty() ? "0" : from, "COUNT", Integer.toString(pageSize(to)));
        putRows(to, (List<?>) reply.getLast(), width);
        var next = new String((byte[]) reply.getFirst(), US_ASCII);
        if (!next.equals("0")) {
            to.put("next", next);
        }
    }

    private static void putRows(ObjectNode to, List<?> elements, int width) {
        var rows = to.putArray("rows");
        for (int i = 0; i + width <= elements.size(); i += width) {
            var row = rows.addArray();
            for (int j = 0; j < width; j++) {
                row.add(cellJson((byte[]) elements.get(i + j)));
            }
        }
    }

    /// An element as text, or with escapes if it is binary. Only the beginning of a long one is sent; it has no `id`,
    /// so it cannot be changed.
    private static ObjectNode cellJson(byte[] element) {
        if (element.length > TEXT_BYTES_MAX) {
            return Json.newObject().put("text", KeyName.displayText(Arrays.copyOf(element, TEXT_BYTES_MAX)) + "…");
        }
        var name = KeyName.of(element);
        return Json.newObject()
                .put("text", name.displayText())
                .put("id", name.urlSafeId())
                .put("quoted", !name.displayText().equals(new String(element, UTF_8)));
    }

    /// The entries, the groups, and their oldest pending entries.
    private static void putStreamPage(ServerConnection resp, byte[] key, String from, ObjectNode to) {
        to.put("length", callForNumber(resp, "XLEN", key));
        var first = from.isEmpty() ? "-" : "(" + from;
        var entries = (List<?>) callNonNull(resp, "XRANGE", key, first, "+", "COUNT", Integer.toString(pageSize(to)));
        var rows = to.putArray("rows");
        for (var each : entries) {
            var entry = (List<?>) each;
            rows.addArray()
                    .add(cellJson((byte[]) entry.getFirst()))
                    .add(cellJson(joinFields((List<?>) entry.getLast()).getBytes(UTF_8)));
        }
        if (entries.size() == pageSize(to)) {
            to.put("next", displayText(((List<?>) entries.getLast()).getFirst()));
        }
        var groups = to.putArray("groups");
        var pending = to.putArray("pending");
        for (var each : (List<?>) callNonNull(resp, "XINFO", "GROUPS", key)) {
            groups.add(Replies.fieldsToJson((List<?>) each));
            if (groups.size() <= PENDING_ENTRIES_SHOWN_MAX && ((List<?>) each).get(1) instanceof byte[] group) {
                for (var entry :
                        (List<?>) callNonNull(resp, "XPENDING", key, group, "-", "+", PENDING_ENTRIES_SHOWN_MAX)) {
                    var row = pending.addArray().add(displayText(group));
                    ((List<?>) entry).forEach(field -> row.add(displayText(field)));
                }
            }
        }
    }

    private static String joinFields(List<?> fields) {
        var text = new StringBuilder();
        for (int i = 0; i + 1 < fields.size(); i += 2) {
            text.append(i == 0 ? "" : ", ").append(displayText(fields.get(i))).append(": ");
            text.append(displayText(fields.get(i + 1)));
        }
        return text.toString();
    }

    private static long callForNumber(ServerConnection resp, Object... words) {
        return callNonNull(resp, words) instanceof Long number ? number : 0;
    }

    /// Runs a command. Text arguments are sent in ASCII.
    ///
    /// @throws OperatorException if the node refuses, or if the reply is nil
    private static Object callNonNull(ServerConnection resp, Object... words) {
        var reply = Replies.callOrThrow(resp, words);
        if (reply == null) {
            throw new OperatorException("the key does not exist any more");
        }
        return reply;
    }
}
