package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.fail;

import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// Tests a server against a written dialogue of commands and replies.
///
///     > SET k a
///     < +OK
///     b> GET k
///     b< $a
///
/// A line with `>` is sent; one with `<` is the expected reply, in [RespClient]'s format, in which `…` matches
/// anything. A letter before the sign selects one of several connections. `wait 20` waits for 20 milliseconds, `blocked
/// 2` until 2 clients are blocked. An unexpected reply fails the test, at the next `<` or at the end.
///
/// Each dialogue begins with empty databases and new connections, and runs over RESP2 and over RESP3.
public final class Transcript {
    private static final Pattern LINE = Pattern.compile("([a-z]?)([<>]) ?(.*)");

    private final String text;
    private final String server;
    private final int port;
    private final int protocol;
    private final Map<String, RespClient> peers = new LinkedHashMap<>();
    private final StringBuilder heard = new StringBuilder();

    private Transcript(String text, String server, int port, int protocol) {
        this.text = text;
        this.server = server;
        this.port = port;
        this.protocol = protocol;
    }

    /// Runs the dialogue with one of our nodes and, if the tier has one, with a redis-server. Both must reply the same.
    public static void transcript(String text) {
        for (int port : TestServers.ports()) {
            hold(text, port == TestServers.nodePort() ? "our node" : "redis-server", port);
        }
    }

    /// Runs the dialogue with one of our nodes only, for commands that redis-server 7.0 does not have, or that
    /// differ.
    public static void transcriptOfOurs(String text) {
        hold(text, "our node", TestServers.nodePort());
    }

    /// Like [#transcriptOfOurs(String)], with the caller's node. Its databases are not emptied, and connections use
    /// RESP2 unless the dialogue changes that.
    public static void transcriptWith(Node node, String text) {
        new Transcript(text, "our node", node.port(), 2).hold();
    }

    private static void hold(String text, String server, int port) {
        for (int protocol = 2; protocol <= 3; protocol++) {
            try (var peer = new RespClient(port)) {
                peer.ask("FLUSHALL");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            new Transcript(text, server, port, protocol).hold();
        }
    }

    private void hold() {
        try {
            for (var line : text.lines().toList()) {
                if (!line.isBlank()) {
                    hold(line.strip());
                }
            }
            for (var peer : peers.values()) {
                if (!peer.isSilentFor(1)) {
                    throw wrong("the end", peer.read());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } finally {
            peers.values().forEach(Transcript::close);
        }
    }

    private void hold(String line) throws IOException, InterruptedException {
        if (line.startsWith("wait ")) {
            Thread.sleep(Long.parseLong(line.substring(5)));
            return;
        }
        if (line.startsWith("blocked ")) {
            awaitBlocked(line.substring(8));
            return;
        }
        var matcher = LINE.matcher(line);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("no line of a transcript: " + line);
        }
        var peer = peer(matcher.group(1));
        heard.append(line).append('\n');
        if (matcher.group(2).equals(">")) {
            peer.send(matcher.group(3));
            return;
        }
        var reply = peer.read();
        if (!fits(matcher.group(3), reply)) {
            throw wrong(matcher.group(3), reply);
        }
    }

    private void awaitBlocked(String count) throws IOException {
        try (var asking = new RespClient(port)) {
            var wanted = Pattern.compile("blocked_clients:" + count + "(?![0-9])");
            Await.until(
                    server + ":\n" + heard + "and then " + count + " clients are blocked",
                    () -> wanted.matcher(asking.ask("INFO clients")).find());
        }
    }

    private RespClient peer(String name) throws IOException {
        var known = peers.get(name);
        if (known != null) {
            return known;
        }
        var peer = new RespClient(port);
        peers.put(name, peer);
        if (protocol == 3) {
            peer.ask("HELLO 3");
        }
        return peer;
    }

    private static boolean fits(String expected, String reply) {
        return expected.equals(reply)
                || (expected.contains("…")
                        && Pattern.matches("\\Q" + expected.replace("…", "\\E.*\\Q") + "\\E", reply));
    }

    private AssertionError wrong(String expected, String reply) {
        return fail(server + " over RESP" + protocol + ":\n" + heard + "expected " + expected + "\nbut was  " + reply);
    }

    private static void close(RespClient peer) {
        try {
            peer.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
