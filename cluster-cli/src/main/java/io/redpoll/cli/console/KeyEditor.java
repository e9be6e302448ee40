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
        var key = KeyName.decodeId(body.path("id").asString(""));
        try (var resp = new ServerConnection(Nodes.masterOf(session.monitor.view(), key), session.credentials)) {
            switch (body.path("change").asString("")) {
                case "text" -> replaceText(resp, key, body);
                case "delete" -> Replies.callOrThrow(resp, "UNLINK", key);
                case "add-element" -> addElement(resp, key, body);
                case "replace-element" -> replaceElement(resp, key, body);
                case "delete-element" -> deleteElement(resp, key, body);
                default -> throw new OperatorException("unknown change");
            }
            return Json.newObject();
        }
    }

    private static void replaceText(ServerConnection resp, byte[] key, JsonNode body) {
        if (!body.path("text").isString() || !body.path("old").isString()) {
            throw new OperatorException("the new or the old text is missing");
        }
        var text = body.path("text").asString("").getBytes(UTF_8);
        var old = body.path("old").asString("").getBytes(UTF_8);
        requireSuccess(Replies.callOrThrow(resp, "SET", key, text, "IFEQ", old, "KEEPTTL"), VALUE_CHANGED_ERROR);
    }

    private static void addElement(ServerConnection resp, byte[] key, JsonNode body) {
        var first = newValue(body, 0);
        requireSuccess(
                Replies.callOrThrow(resp, "EXISTS", key),
                VALUE_CHANGED_ERROR); // a new key would not have the expiry of the old one
        switch (body.path("type").asString("")) {
            case "hash" ->
                requireSuccess(
                        Replies.callOrThrow(resp, "HSETNX", key, first, newValue(body, 1)), ELEMENT_EXISTS_ERROR);
            case "list" -> requireSuccess(Replies.callOrThrow(resp, "RPUSHX", key, first), VALUE_CHANGED_ERROR);
            case "set" -> requireSuccess(Replies.callOrThrow(resp, "SADD", key, first), ELEMENT_EXISTS_ERROR);
            case "zset" ->
                requireSuccess(
                        Replies.callOrThrow(resp, "ZADD", key, "NX", newValue(body, 1), first), ELEMENT_EXISTS_ERROR);
            case "stream" ->
                requireSuccess(
                        Replies.callOrThrow(resp, "XADD", key, "NOMKSTREAM", "*", first, newValue(body, 1)),
                        VALUE_CHANGED_ERROR);
            default -> throw new OperatorException("this type has no elements");
        }
    }

    private static void replaceElement(ServerConnection resp, byte[] key, JsonNode body) {
        var old = oldValue(body, 0);
        long index = body.path("index").asLong(0);
        switch (body.path("type").asString("")) {
            case "hash" ->
                runIfUnchanged(
                        resp,
                        key,
                        () -> replyEquals(oldValue(body, 1), Replies.callOrThrow(resp, "HGET", key, old)),
                        List.of(List.of("HSETEX", key, "KEEPTTL", "FIELDS", 1, old, newValue(body, 1))));
            case "list" ->
                runIfUnchanged(
                        resp,
                        key,
                        () -> replyEquals(old, Replies.callOrThrow(resp, "LINDEX", key, index)),
                        List.of(List.of("LSET", key, index, newValue(body, 0))));
            case "set" -> replaceMember(resp, key, old, newValue(body, 0));
            case "zset" ->
                runIfUnchanged(
                        resp,
                        key,
                        () -> replyEquals(oldValue(body, 1), Replies.callOrThrow(resp, "ZSCORE", key, old)),
                        List.of(List.of("ZADD", key, newValue(body, 1), old)));
            default -> throw new OperatorException("elements of this type cannot be changed");
        }
    }

    private static void replaceMember(ServerConnection resp, byte[] key, byte[] old, byte[] member) {
        if (isSuccess(Replies.callOrThrow(resp, "SISMEMBER", key, member))) {
            throw new OperatorException(ELEMENT_EXISTS_ERROR);
        }
        runIfUnchanged(
                resp,
                key,
                () -> isSuccess(Replies.callOrThrow(resp, "SISMEMBER", key, old)),
                // In this order, the set is never empty, so it keeps its expiry.
                List.of(List.of("SADD", key, member), List.of("SREM", key, old)));
    }

    private static void deleteElement(ServerConnection resp, byte[] key, JsonNode body) {
        var old = oldValue(body, 0);
        switch (body.path("type").asString("")) {
            case "hash" -> requireSuccess(Replies.callOrThrow(resp, "HDEL", key, old), VALUE_CHANGED_ERROR);
            case "set" -> requireSuccess(Replies.callOrThrow(resp, "SREM", key, old), VALUE_CHANGED_ERROR);
            case "zset" -> requireSuccess(Replies.callOrThrow(resp, "ZREM", key, old), VALUE_CHANGED_ERROR);
            case "stream" -> requireSuccess(Replies.callOrThrow(resp, "XDEL", key, old), VALUE_CHANGED_ERROR);
            case "list" -> {
                // LREM finds an element by its value, which other elements may have too.
                long index = body.path("index").asLong(0);
                var unique = UUID.randomUUID().toString();
                runIfUnchanged(
                        resp,
                        key,
                        () -> replyEquals(old, Replies.callOrThrow(resp, "LINDEX", key, index)),
                        List.of(List.of("LSET", key, index, unique), List.of("LREM", key, 1, unique)));
            }
            default -> throw new OperatorException("this type has no elements");
        }
    }

    /// Runs the commands if the element is unchanged.
    private static void runIfUnchanged(
            ServerConnection resp, byte[] key, BooleanSupplier isUnchanged, List<List<Object>> commands) {
        for (int attempt = 0; attempt < TRANSACTION_ATTEMPTS_MAX; attempt++) {
            Replies.callOrThrow(resp, "WATCH", key);
            if (!isUnchanged.getAsBoolean()) {
                throw new OperatorException(VALUE_CHANGED_ERROR);
            }
            Replies.callOrThrow(resp, "MULTI");
            commands.forEach(command -> Replies.callOrThrow(resp, command.toArray()));
            var reply = resp.call(List.of("EXEC"));
            if (reply != null) {
                Replies.requireNoError(reply);
                Replies.asList(reply).forEach(Replies::requireNoError);
                return;
            }
        }
        throw new OperatorException("other clients change this key all the time: use the command line");
    }

    private static byte[] oldValue(JsonNode body, int column) {
        var id = body.path("old").path(column);
        if (!id.isString()) {
            throw new OperatorException("the old element is missing");
        }
        return KeyName.decodeId(id.asString());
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

    private static boolean isSuccess(@Nullable Object reply) {
        return reply != null && !reply.equals(0L);
    }

    private static void requireSuccess(@Nullable Object reply, String errorMessage) {
        if (!isSuccess(reply)) {
            throw new OperatorException(errorMessage);
        }
    }
}
