package io.redpoll.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.cli.activity.KeyName;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.config.ConfigWords;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// Changes a string or one element of a collection, or deletes a key. A value is replaced only if it is still the one
/// that the user saw.
///
/// A request about an element has `old`, the ids of the cells of its row, and `values`, the texts that the user typed.
final class KeyEditor {
    private static final String VALUE_CHANGED_ERROR = "the value was changed meanwhile: load it again";
    private static final String ELEMENT_EXISTS_ERROR = "this element exists already";

    /// A transaction fails if another client changes any element of the key, so it is tried several times.
    private static final int TRANSACTION_ATTEMPTS_MAX = 10;

    private final Session session;

    KeyEditor(Session session) {
        this.session = session;
    }

    JsonNode applyChange(JsonNode body) {
        var key = KeyName.decodeBase64UrlKey(body.path("id").asString(""));
        try (var connection =
                new ServerConnection(Nodes.masterOf(session.clusterMonitor.latestView(), key), session.credentials)) {
            switch (body.path("change").asString("")) {
                case "text" -> replaceText(connection, key, body);
                case "delete" -> Replies.callOrThrow(connection, "UNLINK", key);
                case "add-element" -> addElement(connection, key, body);
                case "replace-element" -> replaceElement(connection, key, body);
                case "delete-element" -> deleteElement(connection, key, body);
                default -> throw new OperatorException("unknown change");
            }
            return Json.newObject();
        }
    }

    private static void replaceText(ServerConnection connection, byte[] key, JsonNode body) {
        if (!body.path("text").isString() || !body.path("old").isString()) {
            throw new OperatorException("the new or the old text is missing");
        }
        var newText = body.path("text").asString("").getBytes(UTF_8);
        var oldText = body.path("old").asString("").getBytes(UTF_8);
        requireSuccess(
                Replies.callOrThrow(connection, "SET", key, newText, "IFEQ", oldText, "KEEPTTL"), VALUE_CHANGED_ERROR);
    }

    private static void addElement(ServerConnection connection, byte[] key, JsonNode body) {
        var firstColumnValue = newValue(body, 0);
        requireSuccess(
                Replies.callOrThrow(connection, "EXISTS", key),
                VALUE_CHANGED_ERROR); // a new key would not have the expiry of the old one
        switch (body.path("type").asString("")) {
            case "hash" ->
                requireSuccess(
                        Replies.callOrThrow(connection, "HSETNX", key, firstColumnValue, newValue(body, 1)),
                        ELEMENT_EXISTS_ERROR);
            case "list" ->
                requireSuccess(Replies.callOrThrow(connection, "RPUSHX", key, firstColumnValue), VALUE_CHANGED_ERROR);
            case "set" ->
                requireSuccess(Replies.callOrThrow(connection, "SADD", key, firstColumnValue), ELEMENT_EXISTS_ERROR);
            case "zset" ->
                requireSuccess(
                        Replies.callOrThrow(connection, "ZADD", key, "NX", newValue(body, 1), firstColumnValue),
                        ELEMENT_EXISTS_ERROR);
            case "stream" ->
                requireSuccess(
                        Replies.callOrThrow(
                                connection, "XADD", key, "NOMKSTREAM", "*", firstColumnValue, newValue(body, 1)),
                        VALUE_CHANGED_ERROR);
            default -> throw new OperatorException("this type has no elements");
        }
    }

    private static void replaceElement(ServerConnection connection, byte[] key, JsonNode body) {
        var oldElement = oldValue(body, 0);
        long index = body.path("index").asLong(0);
        switch (body.path("type").asString("")) {
            case "hash" ->
                runIfUnchanged(
                        connection,
                        key,
                        () -> replyEquals(oldValue(body, 1), Replies.callOrThrow(connection, "HGET", key, oldElement)),
                        List.of(List.of("HSETEX", key, "KEEPTTL", "FIELDS", 1, oldElement, newValue(body, 1))));
            case "list" ->
                runIfUnchanged(
                        connection,
                        key,
                        () -> replyEquals(oldElement, Replies.callOrThrow(connection, "LINDEX", key, index)),
                        List.of(List.of("LSET", key, index, newValue(body, 0))));
            case "set" -> replaceMember(connection, key, oldElement, newValue(body, 0));
            case "zset" ->
                runIfUnchanged(
                        connection,
                        key,
                        () -> replyEquals(
                                oldValue(body, 1), Replies.callOrThrow(connection, "ZSCORE", key, oldElement)),
                        List.of(List.of("ZADD", key, newValue(body, 1), oldElement)));
            default -> throw new OperatorException("elements of this type cannot be changed");
        }
    }

    private static void replaceMember(ServerConnection connection, byte[] key, byte[] oldMember, byte[] newMember) {
        if (isNonNilAndNonZero(Replies.callOrThrow(connection, "SISMEMBER", key, newMember))) {
            throw new OperatorException(ELEMENT_EXISTS_ERROR);
        }
        runIfUnchanged(
                connection,
                key,
                () -> isNonNilAndNonZero(Replies.callOrThrow(connection, "SISMEMBER", key, oldMember)),
                // In this order, the set is never empty, so it keeps its expiry.
                List.of(List.of("SADD", key, newMember), List.of("SREM", key, oldMember)));
    }

    private static void deleteElement(ServerConnection connection, byte[] key, JsonNode body) {
        var oldElement = oldValue(body, 0);
        switch (body.path("type").asString("")) {
            case "hash" ->
                requireSuccess(Replies.callOrThrow(connection, "HDEL", key, oldElement), VALUE_CHANGED_ERROR);
            case "set" -> requireSuccess(Replies.callOrThrow(connection, "SREM", key, oldElement), VALUE_CHANGED_ERROR);
            case "zset" ->
                requireSuccess(Replies.callOrThrow(connection, "ZREM", key, oldElement), VALUE_CHANGED_ERROR);
            case "stream" ->
                requireSuccess(Replies.callOrThrow(connection, "XDEL", key, oldElement), VALUE_CHANGED_ERROR);
            case "list" -> {
                // LREM finds an element by its value, which other elements may have too.
                long index = body.path("index").asLong(0);
                var tombstone = UUID.randomUUID().toString();
                runIfUnchanged(
                        connection,
                        key,
                        () -> replyEquals(oldElement, Replies.callOrThrow(connection, "LINDEX", key, index)),
                        List.of(List.of("LSET", key, index, tombstone), List.of("LREM", key, 1, tombstone)));
            }
            default -> throw new OperatorException("this type has no elements");
        }
    }

    /// Runs the commands if the element is unchanged.
    private static void runIfUnchanged(
            ServerConnection connection, byte[] key, BooleanSupplier isUnchanged, List<List<Object>> commands) {
        for (int attempt = 0; attempt < TRANSACTION_ATTEMPTS_MAX; attempt++) {
            Replies.callOrThrow(connection, "WATCH", key);
            if (!isUnchanged.getAsBoolean()) {
                throw new OperatorException(VALUE_CHANGED_ERROR);
            }
            Replies.callOrThrow(connection, "MULTI");
            commands.forEach(command -> Replies.callOrThrow(connection, command.toArray()));
            var reply = connection.call(List.of("EXEC"));
            if (reply != null) {
                Replies.requireNoError(reply);
                Replies.asList(reply).forEach(Replies::requireNoError);
                return;
            }
        }
        throw new OperatorException("other clients change this key all the time: use the command line");
    }

    private static byte[] oldValue(JsonNode body, int column) {
        var encodedValue = body.path("old").path(column);
        if (!encodedValue.isString()) {
            throw new OperatorException("the old element is missing");
        }
        return KeyName.decodeBase64UrlKey(encodedValue.asString());
    }

    /// What the user typed: UTF-8 text or, with `quoted`, one word as in redis-cli.
    private static byte[] newValue(JsonNode body, int column) {
        var value = body.path("values").path(column);
        if (!value.path("text").isString()) {
            throw new OperatorException("the new element is missing");
        }
        var text = value.path("text").asString("");
        if (!value.path("quoted").asBoolean(false)) {
            return text.getBytes(UTF_8);
        }
        var words = ConfigWords.splitBytes(text);
        if (words == null || words.size() != 1 || !text.startsWith("\"")) {
            throw new OperatorException("write binary data between double quotes, such as \"a\\x00b\"");
        }
        return words.getFirst();
    }

    private static boolean replyEquals(byte[] expected, @Nullable Object reply) {
        return reply instanceof byte[] bytes && Arrays.equals(bytes, expected);
    }

    private static boolean isNonNilAndNonZero(@Nullable Object reply) {
        return reply != null && !reply.equals(0L);
    }

    private static void requireSuccess(@Nullable Object reply, String errorMessage) {
        if (!isNonNilAndNonZero(reply)) {
            throw new OperatorException(errorMessage);
        }
    }
}
