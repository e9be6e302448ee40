package io.redpoll.lua;

import io.redpoll.testing.RedisServer;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/// Runs scripts on a redis-server, for comparison.
public final class RedisScripts implements AutoCloseable {
    private final RedisServer server;
    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;

    private RedisScripts(RedisServer server, Socket socket) throws IOException {
        this.server = server;
        this.socket = socket;
        this.in = new BufferedInputStream(socket.getInputStream());
        this.out = new BufferedOutputStream(socket.getOutputStream());
    }

    public static RedisScripts start() throws IOException {
        var server = new RedisServer(Files.createTempDirectory("redpoll-test"), "--lua-time-limit", "0");
        return new RedisScripts(server, new Socket(InetAddress.getLoopbackAddress(), server.port()));
    }

    /// The result or error of a script. An error begins with `error: `; the prefix and suffix that Redis adds are
    /// removed.
    LuaString eval(LuaString script) throws IOException {
        command(3);
        bulk(LuaString.of("EVAL"));
        bulk(script);
        bulk(LuaString.of("0"));
        out.flush();
        String head = line();
        return switch (head.charAt(0)) {
            case '$' -> {
                int length = Integer.parseInt(head.substring(1));
                if (length < 0) {
                    yield LuaString.of("nil");
                }
                byte[] bytes = in.readNBytes(length);
                in.readNBytes(2);
                yield LuaString.wrap(bytes);
            }
            case '-' -> {
                String message = head.substring(1)
                        .replaceFirst(" script: [0-9a-f]{40}, on @?.*$", "")
                        .replaceFirst("^ERR (Error compiling script \\(new function\\): )?", "");
                yield LuaString.wrap(("error: " + message).getBytes(StandardCharsets.ISO_8859_1));
            }
            default -> LuaString.of(head);
        };
    }

    /// The strings in the table that a script returns. The arguments are its ARGV.
    public List<LuaString> eval(LuaString script, List<LuaString> arguments) throws IOException {
        command(arguments.size() + 3);
        bulk(LuaString.of("EVAL"));
        bulk(script);
        bulk(LuaString.of("0"));
        for (var argument : arguments) {
            bulk(argument);
        }
        out.flush();
        String head = line();
        if (head.charAt(0) != '*') {
            throw new IOException(head);
        }
        var texts = new ArrayList<LuaString>();
        for (int left = Integer.parseInt(head.substring(1)); left > 0; left--) {
            texts.add(LuaString.wrap(in.readNBytes(Integer.parseInt(line().substring(1)))));
            in.readNBytes(2);
        }
        return texts;
    }

    private void command(int words) throws IOException {
        out.write(("*" + words + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
    }

    private void bulk(LuaString text) throws IOException {
        out.write(("$" + text.length() + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
        out.write(text.bytes());
        out.write("\r\n".getBytes(StandardCharsets.ISO_8859_1));
    }

    private String line() throws IOException {
        var text = new StringBuilder();
        for (int c = in.read(); c != '\r'; c = in.read()) {
            if (c < 0) {
                throw new IOException("redis-server closed the connection");
            }
            text.append((char) c);
        }
        in.read();
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
        server.close();
    }
}
