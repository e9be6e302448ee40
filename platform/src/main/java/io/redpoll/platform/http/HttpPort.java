package io.redpoll.platform.http;

import io.netty.handler.ssl.SslContext;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An HTTP port with a few pages of text, and health checks that are answered however busy the pages are.
public final class HttpPort implements AutoCloseable {
    private static final String TEXT_PLAIN = "text/plain; charset=utf-8";
    private static final String BASIC_AUTH_PREFIX = "Basic ";
    private static final HttpListener.Limits LIMITS = new HttpListener.Limits(128, 4 << 10, Duration.ofSeconds(10));

    /// How many requests may wait for a page. The other connections stay available for health checks.
    private static final int CONCURRENT_PAGE_REQUESTS_MAX = 16;

    private static final int UNSENT_PAGE_BYTES_MAX = 4 << 20;

    private final Map<String, Consumer<HttpExchange>> handlersByPath = new ConcurrentSkipListMap<>();
    private final Semaphore pageRequestPermits = new Semaphore(CONCURRENT_PAGE_REQUESTS_MAX);
    private final Queue<HttpExchange> latestPageExchanges = new ArrayDeque<>();
    private final HttpListener listener;

    /// Starts to listen. Until a path is [added][#addPage], it returns 404.
    ///
    /// @param tls for HTTPS; null for HTTP
    /// @throws java.net.BindException if the port is taken, or the address belongs to another machine
    public HttpPort(InetSocketAddress address, @Nullable SslContext tls) throws IOException {
        listener = new HttpListener(address, tls, LIMITS, this::route);
    }

    /// A text in UTF-8 and its MIME type. Nobody may change the bytes.
    @SuppressWarnings("ArrayRecordComponent") // pages are never compared
    public record Page(String contentType, byte[] body) {
        public Page(String contentType, String text) {
            this(contentType, text.getBytes(StandardCharsets.UTF_8));
        }
    }

    /// Creates a page for each request.
    @FunctionalInterface
    public interface Pages {
        /// The current page.
        ///
        /// @param acceptHeader the client's `Accept` header; empty if there is none
        /// @throws IOException if there is no page now; the client gets the message with status 503
        Page createPage(String acceptHeader) throws IOException;
    }

    /// The login for a page.
    ///
    /// @param password empty if no login is needed
    public record Login(String user, String password) {
        public static final Login NONE = new Login("", "");

        /// Leaves out the password.
        @Override
        public String toString() {
            return "Login[user=" + user + "]";
        }
    }

    /// Adds a page. One page is created at a time.
    public void addPage(String path, Login requiredLogin, Pages pageFactory) {
        handlersByPath.put(path, exchange -> {
            if (!hasValidCredentials(exchange, requiredLogin)) {
                exchange.setHeader("WWW-Authenticate", BASIC_AUTH_PREFIX + "realm=\"metrics\"");
                sendResponse(exchange, 401, new Page(TEXT_PLAIN, "a user and a password are needed\n"));
            } else if (MemoryCeiling.isFilledBySockets()) {
                // The kernel keeps an unread page for minutes, even after the connection is closed.
                sendResponse(exchange, 503, new Page(TEXT_PLAIN, "the buffers of sockets fill the memory\n"));
            } else if (pageRequestPermits.tryAcquire()) {
                try {
                    sendPage(exchange, pageFactory);
                } finally {
                    pageRequestPermits.release();
                }
            } else {
                sendResponse(exchange, 503, new Page(TEXT_PLAIN, "too many requests at the same time\n"));
            }
        });
    }

    /// A page stays in the heap until its client has read it, so only the latest ones may wait for that.
    private synchronized void sendPage(HttpExchange exchange, Pages pageFactory) {
        Page page;
        try {
            page = pageFactory.createPage(Objects.requireNonNullElse(exchange.header("Accept"), ""));
        } catch (IOException e) {
            sendResponse(exchange, 503, new Page(TEXT_PLAIN, e.getMessage() + "\n"));
            return;
        }
        sendResponse(exchange, 200, page);
        latestPageExchanges.add(exchange);
        int unsentPagesMax =
                Math.clamp(UNSENT_PAGE_BYTES_MAX / (page.body().length + 1), 2, CONCURRENT_PAGE_REQUESTS_MAX);
        while (latestPageExchanges.size() > unsentPagesMax) {
            latestPageExchanges.remove().abortIfUnsent();
        }
    }

    private static boolean hasValidCredentials(HttpExchange exchange, Login login) {
        if (login.password().isEmpty()) {
            return true;
        }
        var authorizationHeader = exchange.header("Authorization");
        if (authorizationHeader == null
                || !authorizationHeader.regionMatches(true, 0, BASIC_AUTH_PREFIX, 0, BASIC_AUTH_PREFIX.length())) {
            return false;
        }
        var expectedCredentials = (login.user() + ":" + login.password()).getBytes(StandardCharsets.UTF_8);
        return MessageDigest.isEqual(
                authorizationHeader.substring(BASIC_AUTH_PREFIX.length()).getBytes(StandardCharsets.UTF_8),
                Base64.getEncoder().encode(expectedCredentials));
    }

    /// Adds a health check. It returns status 200 on success, otherwise 503 with one reason per line.
    ///
    /// @param successText the response text on success
    /// @param problems returns the reasons for a failure, as sentences; an empty list means success
    public void addHealthCheck(String path, String successText, Supplier<List<String>> problems) {
        handlersByPath.put(path, exchange -> {
            var currentProblems = problems.get();
            var text = currentProblems.isEmpty() ? successText : String.join("\n", currentProblems);
            sendResponse(exchange, currentProblems.isEmpty() ? 200 : 503, new Page(TEXT_PLAIN, text + "\n"));
        });
    }

    private void route(HttpExchange exchange) {
        var handler = handlersByPath.get(exchange.path());
        if (handler == null) {
            sendResponse(
                    exchange,
                    404,
                    new Page(TEXT_PLAIN, "there are " + String.join(", ", handlersByPath.keySet()) + "\n"));
        } else if (!exchange.method().equals("GET") && !exchange.method().equals("HEAD")) {
            sendResponse(exchange, 405, new Page(TEXT_PLAIN, "only GET and HEAD\n"));
        } else {
            handler.accept(exchange);
        }
    }

    private static void sendResponse(HttpExchange exchange, int statusCode, Page page) {
        exchange.setHeader("Content-Type", page.contentType());
        exchange.sendResponse(statusCode, page.body());
    }

    @Override
    public void close() {
        listener.close();
    }
}
