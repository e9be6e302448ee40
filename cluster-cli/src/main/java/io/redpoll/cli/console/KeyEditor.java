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
    private static final String CHANGED = "the value was changed meanwhile: load it again";
    private static final String EXISTS = "this element exists already";

    /// A transaction fails if another client changes any element of the key, so it is tried several times.
    private static final int ATTEMPTS = 10;

    private final Session session;

    KeyEditor(Session session) {
        this.session = session;
    }

    JsonNode change(JsonNode body) {
        var key = KeyName.ofId(body.path("id").asString(""));
        try (var resp = new ServerConnection(Nodes.masterOf(session.monitor.view(), key), session.credentials)) {
            switch (body.path("change").asString("")) {
                case "text" -> replaceText(resp, key, body);
                case "delete" -> Replies.of(resp, "UNLINK", key);
                case "add-element" -> add(resp, key, body);
                case "replace-element" -> replace(resp, key, body);
                case "delete-element" -> delete(resp, key, body);
                default -> throw new OperatorException("unknown change");
            }
            return Json.object();
        }
    }

    private static void replaceText(ServerConnection resp, byte[] key, JsonNode body) {
        if (!body.path("text").isString() || !body.path("old").isString()) {
            throw new OperatorException("the new or the old text is missing");
        }
        var text = body.path("text").asString("").getBytes(UTF_8);
        var old = body.path("old").asString("").getBytes(UTF_8);
        require(Replies.of(resp, "SET", key, text, "IFEQ", old, "KEEPTTL"), CHANGED);
    }

    private static void add(ServerConnection resp, byte[] key, JsonNode body) {
        var first = value(body, 0);
        require(Replies.of(resp, "EXISTS", key), CHANGED); // a new key would not have the expiry of the old one
        switch (body.path("type").asString("")) {
            case "hash" -> require(Replies.of(resp, "HSETNX", key, first, value(body, 1)), EXISTS);
            case "list" -> require(Replies.of(resp, "RPUSHX", key, first), CHANGED);
            case "set" -> require(Replies.of(resp, "SADD", key, first), EXISTS);
            case "zset" -> require(Replies.of(resp, "ZADD", key, "NX", value(body, 1), first), EXISTS);
            case "stream" -> require(Replies.of(resp, "XADD", key, "NOMKSTREAM", "*", first, value(body, 1)), CHANGED);
            default -> throw new OperatorException("this type has no elements");
        }
    }

    private static void replace(ServerConnection resp, byte[] key, JsonNode body) {
        var old = old(body, 0);
        long index = body.path("index").asLong(0);
        switch (body.path("type").asString("")) {
            case "hash" ->
                transaction(
                        resp,
                        key,
                        () -> is(old(body, 1), Replies.of(resp, "HGET", key, old)),
                        List.of(List.of("HSETEX", key, "KEEPTTL", "FIELDS", 1, old, value(body, 1))));
            case "list" ->
                transaction(
                        resp,
                        key,
                        () -> is(old, Replies.of(resp, "LINDEX", key, index)),
                        List.of(List.of("LSET", key, index, value(body, 0))));
            case "set" -> replaceMember(resp, key, old, value(body, 0));
            case "zset" ->
                transaction(
                        resp,
                        key,
                        () -> is(old(body, 1), Replies.of(resp, "ZSCORE", key, old)),
                        List.of(List.of("ZADD", key, value(body, 1), old)));
            default -> throw new OperatorException("elements of this type cannot be changed");
        }
    }

    private static void replaceMember(ServerConnection resp, byte[] key, byte[] old, byte[] member) {
        if (isDone(Replies.of(resp, "SISMEMBER", key, member))) {
            throw new OperatorException(EXISTS);
        }
        transaction(
                resp,
                key,
                () -> isDone(Replies.of(resp, "SISMEMBER", key, old)),
                // In this order, the set is never empty, so it keeps its expiry.
                List.of(List.of("SADD", key, member), List.of("SREM", key, old)));
    }

    private static void delete(ServerConnection resp, byte[] key, JsonNode body) {
        var old = old(body, 0);
        switch (body.path("type").asString("")) {
            case "hash" -> require(Replies.of(resp, "HDEL", key, old), CHANGED);
            case "set" -> require(Replies.of(resp, "SREM", key, old), CHANGED);
            case "zset" -> require(Replies.of(resp, "ZREM", key, old), CHANGED);
            case "stream" -> require(Replies.of(resp, "XDEL", key, old), CHANGED);
            case "list" -> {
                // LREM finds an element by its value, which other elements may have too.
                long index = body.path("index").asLong(0);
                var unique = UUID.randomUUID().toString();
                transaction(
                        resp,
                        key,
                        () -> is(old, Replies.of(resp, "LINDEX", key, index)),
                        List.of(List.of("LSET", key, index, unique), List.of("LREM", key, 1, unique)));
            }
            default -> throw new OperatorException("this type has no elements");
        }
    }

    /// Runs the commands if the element is unchanged.
    private static void transaction(
            ServerConnection resp, byte[] key, BooleanSupplier isUnchanged, List<List<Object>> commands) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Replies.of(resp, "WATCH", key);
            if (!isUnchanged.getAsBoolean()) {
                throw new OperatorException(CHANGED);
            }
            Replies.of(resp, "MULTI");
            commands.forEach(command -> Replies.of(resp, command.toArray()));
            var reply = resp.call(List.of("EXEC"));
            if (reply != null) {
                Replies.require(reply);
                Replies.list(reply).forEach(Replies::require);
                return;
            }
        }
        throw new OperatorException("other clients change this key all the time: use the command line");
    }

    private static byte[] old(JsonNode body, int column) {
        var id = body.path("old").path(column);
        if (!id.isString()) {
            throw new OperatorException("the old element is missing");
        }
        return KeyName.ofId(id.asString());
    }

    /// What the user typed: UTF-8 text or, with `quoted`, one word as in redis-cli.
    private static byte[] value(JsonNode body, int column) {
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

    private static boolean is(byte[] expected, @Nullable Object reply) {
        return reply instanceof byte[] bytes && Arrays.equals(bytes, expected);
    }

    private static boolean isDone(@Nullable Object reply) {
        return reply != null && !reply.equals(0L);
    }

    private static void require(@Nullable Object reply, String otherwise) {
        if (!isDone(reply)) {
            throw new OperatorException(otherwise);
        }
    }
}
