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
    private static final int SCAN_BATCH_SIZE = 500;
    private static final int PAGE_ELEMENTS_MAX = 100;
    private static final long PAGE_BYTES_MAX = 4 << 20;
    private static final String NO_ACCESS_TEXT = "no access";
    private static final int SHOWN_VALUE_BYTES_MAX = 16 << 10;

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
    /// @param searchText a key prefix or, if it contains a `*`, a pattern as in SCAN
    /// @param cursor the cursor from the previous reply; null for the first keys
    JsonNode findKeys(String searchText, @Nullable String cursor) {
        long searchStartNs = System.nanoTime();
        var masterIds = Nodes.slotOwningMasterIds(session.clusterMonitor.latestView());
        var cursorParts = (cursor == null ? START_CURSOR : cursor).split("-", 2);
        int shardIndex = Integer.parseInt(cursorParts[0]);
        var scanCursor = cursorParts[1];
        var matchPattern = toScanPattern(searchText);
        var root = Json.newObject();
        var list = root.putArray("keys");
        var exactMatch = cursor == null && !searchText.isEmpty() ? lookUpExactKey(searchText.getBytes(UTF_8)) : null;
        if (exactMatch != null) {
            list.add(exactMatch);
            return root.put("cursor", START_CURSOR);
        }
        long examinedKeyCount = 0;
        while (shardIndex < masterIds.size()
                && list.size() < FOUND_KEYS_MAX
                && System.nanoTime() - searchStartNs < SEARCH_TIMEOUT_NS) {
            var view = session.clusterMonitor.latestView();
            if (view.status(masterIds.get(shardIndex)) == null) {
                shardIndex++;
                scanCursor = "0";
                continue;
            }
            try (var connection = new ServerConnection(view.address(masterIds.get(shardIndex)), session.credentials)) {
                do {
                    var reply = connection.callForBinaryReply(
                            TIMEOUT_MS,
                            List.of(Pipeline.toArguments(
                                    "SCAN",
                                    scanCursor.getBytes(UTF_8),
                                    "MATCH",
                                    matchPattern.getBytes(UTF_8),
                                    "COUNT",
                                    SCAN_BATCH_SIZE)));
                    if (!(reply instanceof List<?> parts && parts.getLast() instanceof List<?> keys)) {
                        throw new OperatorException(Replies.requireNoError(reply));
                    }
                    scanCursor = new String((byte[]) parts.getFirst(), US_ASCII);
                    examinedKeyCount += SCAN_BATCH_SIZE;
                    for (var key : keys) {
                        list.add(readKeySummary(connection, (byte[]) key));
                    }
                } while (!scanCursor.equals("0")
                        && list.size() < FOUND_KEYS_MAX
                        && System.nanoTime() - searchStartNs < SEARCH_TIMEOUT_NS);
            } catch (NoAnswerException e) {
                scanCursor = "0";
            }
            shardIndex += scanCursor.equals("0") ? 1 : 0;
        }
        if (shardIndex < masterIds.size()) {
            root.put("cursor", shardIndex + "-" + scanCursor);
        }
        return root.put("examined", examinedKeyCount);
    }

    /// The key with this name; null if there is none, or if its master does not answer or refuses the command.
    private @Nullable ObjectNode lookUpExactKey(byte[] key) {
        var view = session.clusterMonitor.latestView();
        try {
            var masterId = Nodes.masterIdOf(view, key);
            if (view.status(masterId) == null) {
                return null;
            }
            try (var connection = new ServerConnection(view.address(masterId), session.credentials)) {
                return callForNumber(connection, "EXISTS", key) > 0 ? readKeySummary(connection, key) : null;
            }
        } catch (OperatorException unknown) {
            return null;
        }
    }

    static String toScanPattern(String searchText) {
        return searchText.contains("*") ? searchText : searchText.replaceAll("[\\\\\\[\\]?]", "\\\\$0") + "*";
    }

    private static ObjectNode readKeySummary(ServerConnection connection, byte[] key) {
        connection.send(Pipeline.toArguments("TYPE", key));
        connection.send(Pipeline.toArguments("PTTL", key));
        connection.send(Pipeline.toArguments("MEMORY", "USAGE", key));
        var replies = connection.readReplies(3);
        return Json.newObject()
                .put("key", KeyName.displayText(key))
                .put("id", KeyName.of(key).base64UrlKey())
                .put("type", String.valueOf(replies.get(0)).replaceFirst("^\\(error\\) NOPERM.*", NO_ACCESS_TEXT))
                .put("ttlMs", replies.get(1) instanceof Long ttl ? ttl : -1)
                .put("bytes", replies.get(2) instanceof Long bytes ? bytes : 0);
    }

    /// A key with a part of its value.
    ///
    /// @param pageCursor the position at which the part begins, taken from the previous reply; empty for the
    ///     beginning
    JsonNode readValuePage(String encodedKey, String pageCursor) {
        var key = KeyName.decodeBase64UrlKey(encodedKey);
        try (var connection =
                new ServerConnection(Nodes.masterOf(session.clusterMonitor.latestView(), key), session.credentials)) {
            var root = readKeySummary(connection, key);
            root.put("node", connection.address().displayText());
            switch (root.get("type").asString()) {
                case NO_ACCESS_TEXT -> throw new OperatorException("this user has no access to the key");
                case "none" -> throw new OperatorException("the key does not exist any more");
                case "string" -> putString(connection, key, root);
                case "list" -> putPageByIndex(connection, key, pageCursor, root, "LLEN", "LRANGE", 1);
                case "zset" -> putPageByIndex(connection, key, pageCursor, root, "ZCARD", "ZRANGE", 2);
                case "hash" -> putPageByCursor(connection, key, pageCursor, root, "HLEN", "HSCAN", 2);
                case "set" -> putPageByCursor(connection, key, pageCursor, root, "SCARD", "SSCAN", 1);
                case "stream" -> putStreamPage(connection, key, pageCursor, root);
                default -> root.put("text", "Values of this type are not shown.");
            }
            return root;
        }
    }

    /// One field of a hash, or one member of a set or sorted set, as `rows`; no rows if it does not exist.
    JsonNode readElement(String encodedKey, String fieldOrMember) {
        var key = KeyName.decodeBase64UrlKey(encodedKey);
        var element = fieldOrMember.getBytes(UTF_8);
        try (var connection =
                new ServerConnection(Nodes.masterOf(session.clusterMonitor.latestView(), key), session.credentials)) {
            var root = readKeySummary(connection, key);
            switch (root.get("type").asString()) {
                case NO_ACCESS_TEXT -> throw new OperatorException("this user has no access to the key");
                case "hash" -> putElementRow(root, element, Replies.callOrThrow(connection, "HGET", key, element));
                case "zset" -> putElementRow(root, element, Replies.callOrThrow(connection, "ZSCORE", key, element));
                case "set" ->
                    putRows(
                            root,
                            callForNumber(connection, "SISMEMBER", key, element) > 0 ? List.of(element) : List.of(),
                            1);
                default -> throw new OperatorException("the key was deleted, or has another type now");
            }
            return root;
        }
    }

    private static void putElementRow(ObjectNode pageJson, byte[] element, @Nullable Object value) {
        putRows(pageJson, value == null ? List.of() : List.of(element, value), 2);
    }

    private static void putString(ServerConnection connection, byte[] key, ObjectNode pageJson) {
        pageJson.put("length", callForNumber(connection, "STRLEN", key));
        var value = (byte[]) callNonNull(connection, "GETRANGE", key, "0", Integer.toString(SHOWN_VALUE_BYTES_MAX - 1));
        var displayText = KeyName.displayText(value);
        boolean isText = displayText.equals(new String(value, UTF_8)) || isMultilineText(value);
        pageJson.put("text", isText ? new String(value, UTF_8) : displayText);
        pageJson.put("editable", isText && pageJson.get("length").asLong() == value.length);
    }

    /// Whether a value is UTF-8 text without control characters other than tabs and newlines.
    private static boolean isMultilineText(byte[] value) {
        var text = new String(value, UTF_8);
        var withoutTabsAndNewlines = text.replaceAll("[\\t\\n]", "");
        return Arrays.equals(text.getBytes(UTF_8), value)
                && KeyName.displayText(withoutTabsAndNewlines.getBytes(UTF_8)).equals(withoutTabsAndNewlines);
    }

    private static void putPageByIndex(
            ServerConnection connection,
            byte[] key,
            String pageCursor,
            ObjectNode pageJson,
            String lengthCommand,
            String rangeCommand,
            int columnCount) {
        long firstIndex = pageCursor.isEmpty() ? 0 : Long.parseLong(pageCursor);
        long elementCount = callForNumber(connection, lengthCommand, key);
        pageJson.put("length", elementCount);
        long nextPageIndex = firstIndex + elementsPerPage(pageJson);
        var words = new ArrayList<Object>(
                List.of(rangeCommand, key, Long.toString(firstIndex), Long.toString(nextPageIndex - 1)));
        if (columnCount == 2) {
            words.add("WITHSCORES");
        }
        putRows(pageJson, (List<?>) callNonNull(connection, words.toArray()), columnCount);
        if (nextPageIndex < elementCount) {
            pageJson.put("next", Long.toString(nextPageIndex));
        }
    }

    /// How many elements to read at once: fewer if they are large, because they must fit into the heap.
    ///
    /// @param keySummary has the `bytes` and the `length` of the key
    private static int elementsPerPage(ObjectNode keySummary) {
        long elementBytes = keySummary.get("bytes").asLong()
                / Math.max(1, keySummary.get("length").asLong());
        return Math.clamp(PAGE_BYTES_MAX / Math.max(1, elementBytes), 1, PAGE_ELEMENTS_MAX);
    }

    private static void putPageByCursor(
            ServerConnection connection,
            byte[] key,
            String pageCursor,
            ObjectNode pageJson,
            String lengthCommand,
            String scanCommand,
            int columnCount) {
        pageJson.put("length", callForNumber(connection, lengthCommand, key));
        var reply = (List<?>) callNonNull(
                connection,
                scanCommand,
                key,
                pageCursor.isEmpty() ? "0" : pageCursor,
                "COUNT",
                Integer.toString(elementsPerPage(pageJson)));
        putRows(pageJson, (List<?>) reply.getLast(), columnCount);
        var nextCursor = new String((byte[]) reply.getFirst(), US_ASCII);
        if (!nextCursor.equals("0")) {
            pageJson.put("next", nextCursor);
        }
    }

    private static void putRows(ObjectNode pageJson, List<?> elements, int columnCount) {
        var rows = pageJson.putArray("rows");
        for (int i = 0; i + columnCount <= elements.size(); i += columnCount) {
            var row = rows.addArray();
            for (int j = 0; j < columnCount; j++) {
                row.add(cellJson((byte[]) elements.get(i + j)));
            }
        }
    }

    /// An element as text, or with escapes if it is binary. Only the beginning of a long one is sent; it has no `id`,
    /// so it cannot be changed.
    private static ObjectNode cellJson(byte[] element) {
        if (element.length > SHOWN_VALUE_BYTES_MAX) {
            return Json.newObject()
                    .put("text", KeyName.displayText(Arrays.copyOf(element, SHOWN_VALUE_BYTES_MAX)) + "…");
        }
        var name = KeyName.of(element);
        return Json.newObject()
                .put("text", name.displayText())
                .put("id", name.base64UrlKey())
                .put("quoted", !name.displayText().equals(new String(element, UTF_8)));
    }

    /// The entries, the groups, and their oldest pending entries.
    private static void putStreamPage(ServerConnection connection, byte[] key, String pageCursor, ObjectNode pageJson) {
        pageJson.put("length", callForNumber(connection, "XLEN", key));
        var rangeStart = pageCursor.isEmpty() ? "-" : "(" + pageCursor;
        var entries = (List<?>) callNonNull(
                connection, "XRANGE", key, rangeStart, "+", "COUNT", Integer.toString(elementsPerPage(pageJson)));
        var rows = pageJson.putArray("rows");
        for (var each : entries) {
            var entry = (List<?>) each;
            rows.addArray()
                    .add(cellJson((byte[]) entry.getFirst()))
                    .add(cellJson(joinFields((List<?>) entry.getLast()).getBytes(UTF_8)));
        }
        if (entries.size() == elementsPerPage(pageJson)) {
            pageJson.put("next", displayText(((List<?>) entries.getLast()).getFirst()));
        }
        var groups = pageJson.putArray("groups");
        var pending = pageJson.putArray("pending");
        for (var each : (List<?>) callNonNull(connection, "XINFO", "GROUPS", key)) {
            groups.add(Replies.fieldsToJson((List<?>) each));
            if (groups.size() <= PENDING_ENTRIES_SHOWN_MAX && ((List<?>) each).get(1) instanceof byte[] group) {
                for (var entry : (List<?>)
                        callNonNull(connection, "XPENDING", key, group, "-", "+", PENDING_ENTRIES_SHOWN_MAX)) {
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

    private static long callForNumber(ServerConnection connection, Object... words) {
        return callNonNull(connection, words) instanceof Long number ? number : 0;
    }

    /// Runs a command. Text arguments are sent in ASCII.
    ///
    /// @throws OperatorException if the node refuses, or if the reply is nil
    private static Object callNonNull(ServerConnection connection, Object... words) {
        var reply = Replies.callOrThrow(connection, words);
        if (reply == null) {
            throw new OperatorException("the key does not exist any more");
        }
        return reply;
    }
}
