package io.redpoll.platform.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HttpListenerTest {
    private static final int CONNECTIONS_MAX = 4;
    private static final Duration NEVER = Duration.ofHours(1);
    private static final String UNFINISHED = "GET / HTTP/1.1\r\n";

    private final InetSocketAddress address = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), Ports.take());
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final Semaphore begun = new Semaphore(0);
    private final CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();

    @AfterEach
    void close() throws Exception {
        mayEnd.complete(true);
        for (var each : opened) {
            each.close();
        }
    }

    /// Starts a listener that returns the body of a request.
    private void listen(Duration timeout) throws IOException {
        var limits = new HttpListener.Limits(CONNECTIONS_MAX, 100, timeout);
        opened.add(new HttpListener(address, null, limits, new HttpListener.Handler() {
            @Override
            public int requestBodyBytesMax(HttpExchange exchange) {
                return 5;
            }

            @Override
            public void handleRequest(HttpExchange exchange) throws IOException {
                var body = exchange.requestBody();
                if (exchange.path().equals("/stream")) {
                    exchange.beginStreamedResponse();
                    begun.release();
                    mayEnd.join();
                    exchange.writeToStream("the end".getBytes(ISO_8859_1));
                } else {
                    exchange.sendResponse(body == null ? 413 : 200, body == null ? new byte[0] : body);
                }
            }
        }));
    }

    private Socket send(String from, String text) throws IOException {
        var socket = new Socket(address.getAddress(), address.getPort(), InetAddress.getByName(from), 0);
        opened.add(socket);
        socket.setSoTimeout(30_000);
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
        return socket;
    }

    private Socket send(String text) throws IOException {
        return send("127.0.0.1", text);
    }

    /// Everything up to the end of the connection.
    private static String received(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }

    private static int status(Socket socket) throws IOException {
        return Integer.parseInt(new String(socket.getInputStream().readNBytes(12), 9, 3, ISO_8859_1));
    }

    @Test
    void everyPartOfARequestHasALimit() throws IOException {
        listen(NEVER);
        assertEquals(414, status(send("GET /" + "x".repeat(100))));
        assertEquals(431, status(send(UNFINISHED + "X: " + "x".repeat(16 << 10))));
        assertEquals(431, status(send(UNFINISHED + "a:\r\n".repeat(102))));
        assertEquals(431, status(send(UNFINISHED + "a: b\r\n" + " c\r\n".repeat(300))));
        var chunked = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n";
        assertEquals(431, status(send(chunked + "0\r\n" + "a:\r\n".repeat(102))));
        assertEquals(413, status(send(chunked + "3\r\ndef\r\n0\r\n\r\n")));
        assertEquals(413, status(send(chunked + "3\r\ndef\r\n")));
        assertEquals(413, status(send("POST / HTTP/1.1\r\nContent-Length: 6\r\n\r\nabcdef")));
        assertEquals(400, status(send("GET /% HTTP/1.1\r\n\r\n")));
        assertTrue(received(send(chunked + "2\r\nde\r\n0\r\n\r\n")).endsWith("\r\n\r\nabcde"));
    }

    @Test
    void onlyTheFirstRequestOfAConnectionIsAnswered() throws IOException {
        listen(NEVER);
        var socket = send((UNFINISHED + "\r\n").repeat(3));
        socket.shutdownOutput();
        assertEquals(2, received(socket).split("200 OK", -1).length);
    }

    @Test
    void unfinishedRequestTimesOut() throws IOException {
        listen(Duration.ofMillis(50));
        assertEquals("", received(send("")));
    }

    @Test
    void newConnectionEvictsTheOldestOneOfTheBusiestAddress() throws IOException {
        listen(NEVER);
        var slow = send("127.0.0.2", UNFINISHED);
        var oldest = send("");
        for (int i = 0; i < 3 * CONNECTIONS_MAX; i++) {
            send("");
        }
        assertEquals("", received(oldest));
        assertEquals(200, status(send(UNFINISHED + "\r\n")));
        slow.getOutputStream().write("\r\n".getBytes(ISO_8859_1));
        assertEquals(200, status(slow));
    }

    @Test
    void connectionThatIsBeingAnsweredIsNotEvicted() throws Exception {
        listen(NEVER);
        var streams = new ArrayList<Socket>();
        for (int i = 0; i < CONNECTIONS_MAX; i++) {
            streams.add(send("GET /stream HTTP/1.1\r\n\r\n"));
        }
        begun.acquire(CONNECTIONS_MAX);
        assertEquals("", received(send("")));
        mayEnd.complete(true);
        for (var stream : streams) {
            assertTrue(received(stream).endsWith("\r\n\r\nthe end"));
        }
        assertEquals(200, status(send(UNFINISHED + "\r\n")));
    }

    @Test
    void healthCheckIsAnsweredWhileAPageIsStuck() throws Exception {
        var port = new HttpPort(address, null);
        opened.add(port);
        port.addHealthCheck("/live", "alive", List::of);
        port.addPage("/page", HttpPort.Login.NONE, _ -> {
            mayEnd.join();
            return new HttpPort.Page("text/plain", "");
        });
        var waiting = new ArrayList<Socket>();
        for (int i = 0; i < 17; i++) {
            waiting.add(send("GET /page HTTP/1.1\r\n\r\n"));
        }
        Await.until("one request is refused", () -> {
            int bytes = 0;
            for (var socket : waiting) {
                bytes += socket.getInputStream().available();
            }
            return bytes > 0;
        });
        assertEquals(503, status(send("GET /page HTTP/1.1\r\n\r\n")));
        assertEquals(200, status(send("GET /live HTTP/1.1\r\n\r\n")));
    }
}
