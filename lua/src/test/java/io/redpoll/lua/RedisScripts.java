package io.redpoll.lua;

import io.redpoll.testing.RedisServer;
import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.RespCommands;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/// Runs scripts on a redis-server, for comparison.
public final class RedisScripts implements AutoCloseable {
    private final RedisServer server;
    private final RespClient client;

    private RedisScripts(RedisServer server) throws IOException {
        this.server = server;
        this.client = RespClient.latin1(server.port(), 0);
    }

    public static RedisScripts start() throws IOException {
        var server = new RedisServer(Files.createTempDirectory("redpoll-test"), "--lua-time-limit", "0");
        return new RedisScripts(server);
    }

    /// The result or error of a script. An error begins with `error: `; the prefix and suffix that Redis adds are
    /// removed.
    LuaString eval(LuaString script) throws IOException {
        var reply = run(script, List.of());
        return switch (reply.type()) {
            case '$' -> string(reply.text());
            case Reply.NIL -> LuaString.of("nil");
            case '-' -> {
                String message = reply.text()
                        .replaceFirst(" script: [0-9a-f]{40}, on @?.*$", "")
                        .replaceFirst("^ERR (Error compiling script \\(new function\\): )?", "");
                yield string("error: " + message);
            }
            default -> LuaString.of(reply.toString());
        };
    }

    /// The strings in the table that a script returns. The arguments are its ARGV.
    public List<LuaString> eval(LuaString script, List<LuaString> arguments) throws IOException {
        var reply = run(script, arguments);
        if (reply.type() != '*') {
            throw new IOException(reply.toString());
        }
        return reply.items().stream().map(item -> string(item.text())).toList();
    }

    private Reply run(LuaString script, List<LuaString> arguments) throws IOException {
        var words = new ArrayList<>(List.of(LuaString.of("EVAL"), script, LuaString.of("0")));
        words.addAll(arguments);
        client.sendRaw(
                RespCommands.encodeWords(words.stream().map(LuaString::bytes).toList()));
        return client.readReply();
    }

    private static LuaString string(String text) {
        return LuaString.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public void close() throws IOException {
        client.close();
        server.close();
    }
}
