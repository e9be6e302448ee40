package io.redpoll.cli.console;

import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.platform.http.HttpExchange;
import io.redpoll.platform.http.HttpListener;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/// The HTTP server of the console: files, login, and the requests of the pages, which [ConsoleApi] answers.
final class ConsoleServer implements HttpListener.Handler, AutoCloseable {
    private static final int REQUEST_BYTES_MAX = 1 << 20;
    private static final int LOGIN_REQUEST_BYTES_MAX = 4 << 10;

    /// The request line may contain the name of a key.
    private static final HttpListener.Limits HTTP_LIMITS =
            new HttpListener.Limits(256, 32 << 10, Duration.ofSeconds(20));

    private static final ObjectMapper MAPPER = new ObjectMapper();

    /// Security headers. They forbid resources from other hosts as well as inline scripts and styles, so data from the
    /// cluster can never run as a script or style.
    private static final Map<String, String> SECURITY_HEADERS = Map.of(
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
                    + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
            "X-Content-Type-Options",
            "nosniff",
            "Referrer-Policy",
            "no-referrer",
            "Cross-Origin-Opener-Policy",
            "same-origin",
            "Cross-Origin-Resource-Policy",
            "same-origin");

    private final String bindAddress;
    private final List<String> allowedHostHeaders;
    private final ConsoleApi consoleApi;
    private final HttpListener httpListener;
    private final StaticFiles staticFiles = new StaticFiles();

    /// Starts to listen.
    ///
    /// @param allowedHostHeaders host names that are accepted in the `Host` header, besides localhost and IP
    ///     addresses
    ConsoleServer(String bindAddress, int port, List<String> allowedHostHeaders, ConsoleApi consoleApi)
            throws IOException {
        if (staticFiles.gzippedContent("/") == null) {
            throw new OperatorException(
                    "the console was built without its pages: install Node.js 26 or later and npm, then run"
                            + " ./mvnw -DskipTests package");
        }
        this.bindAddress = bindAddress;
        this.allowedHostHeaders = allowedHostHeaders;
        this.consoleApi = consoleApi;
        httpListener = new HttpListener(HttpListener.bindAddress(bindAddress, port), null, HTTP_LIMITS, this);
    }

    String url() {
        var host = httpListener.localAddress().getAddress().isAnyLocalAddress() ? "localhost" : bindAddress;
        return "http://" + (host.contains(":") ? "[" + host + "]" : host) + ":"
                + httpListener.localAddress().getPort() + "/";
    }

    @Override
    public int requestBodyBytesMax(HttpExchange exchange) {
        return consoleApi.sessions().findAndMarkUsed(sessionIdFromCookie(exchange)) == null
                ? LOGIN_REQUEST_BYTES_MAX
                : REQUEST_BYTES_MAX;
    }

    @Override
    public void handleRequest(HttpExchange exchange) throws IOException {
        SECURITY_HEADERS.forEach(exchange::setHeader);
        var path = exchange.path();
        if (!hasAllowedHostHeader(exchange)) {
            sendJson(exchange, 403, errorJson("unknown host name: start the console with --host NAME to allow it"));
        } else if (path.startsWith("/api/")) {
            exchange.setHeader("Cache-Control", "no-store");
            serveApi(exchange, path.substring("/api/".length()));
        } else {
            serveFile(exchange, path);
        }
    }

    /// Whether the `Host` header names this console. Other names must be refused, because another site could point its
    /// own DNS name at this machine (DNS rebinding).
    private boolean hasAllowedHostHeader(HttpExchange exchange) {
        var header = exchange.header("Host");
        var host = header == null ? "" : header.replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
        return host.equals("localhost")
                || host.equals(bindAddress.toLowerCase(Locale.ROOT))
                || host.matches("[0-9.]+|\\[[0-9a-f:.]+]")
                || allowedHostHeaders.stream().anyMatch(host::equalsIgnoreCase);
    }

    private void serveFile(HttpExchange exchange, String path) throws IOException {
        var type = staticFiles.mimeType(path);
        var content = type == null ? null : staticFiles.gzippedContent(path);
        if (type == null || content == null) {
            sendJson(exchange, 404, errorJson("not found"));
            return;
        }
        exchange.setHeader("Content-Type", type);
        exchange.setHeader("Content-Encoding", "gzip");
        exchange.setHeader("Cache-Control", "no-cache");
        exchange.sendResponse(200, content);
    }

    private void serveApi(HttpExchange exchange, String endpoint) throws IOException {
        boolean isPost = exchange.method().equals("POST");
        var sessionId = sessionIdFromCookie(exchange);
        var session = consoleApi.sessions().findAndMarkUsed(sessionId);
        try {
            if (!isSameOrigin(exchange)) {
                sendJson(exchange, 403, errorJson("a page of another site sent this request"));
            } else if (endpoint.equals("login") && isPost) {
                logIn(exchange, sessionId);
            } else if (session == null && endpoint.equals("session")) {
                sendJson(exchange, 200, Json.newObject());
            } else if (session == null) {
                sendJson(exchange, 401, errorJson("not logged in"));
            } else if (isPost && !hasValidCsrfToken(exchange, session)) {
                sendJson(exchange, 403, errorJson("the token is missing: load the page again"));
            } else if (endpoint.equals("logout") && isPost) {
                consoleApi.sessions().logOut(sessionId);
                sendJson(exchange, 200, Json.newObject());
            } else if (isPost) {
                sendJson(
                        exchange,
                        200,
                        consoleApi.handlePost(session, endpoint, parseBody(exchange, REQUEST_BYTES_MAX)));
            } else if (consoleApi.isEventStream(endpoint)) {
                serveEventStream(exchange, session, endpoint);
            } else {
                sendJson(exchange, 200, consoleApi.handleGet(session, endpoint, parseQuery(exchange)));
            }
        } catch (OperatorException | JacksonException e) {
            sendJson(exchange, 422, errorJson(String.valueOf(e.getMessage())));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            if (!exchange.hasResponseBegun()) {
                sendJson(exchange, 400, errorJson("the request cannot be answered: " + e));
            }
        }
    }

    /// A login ends the session that the browser had before.
    private void logIn(HttpExchange exchange, String formerSessionId) throws IOException, InterruptedException {
        var body = parseBody(exchange, LOGIN_REQUEST_BYTES_MAX);
        var sessionId = consoleApi
                .sessions()
                .logIn(
                        body.path("user").asString("default"),
                        body.path("password").asString(""));
        consoleApi.sessions().logOut(formerSessionId);
        var origin = exchange.header("Origin");
        var secureAttribute = origin != null && origin.startsWith("https:") ? "; Secure" : "";
        exchange.setHeader(
                "Set-Cookie",
                cookieName(exchange) + "=" + sessionId + "; Path=/; HttpOnly; SameSite=Strict" + secureAttribute);
        sendJson(exchange, 200, Json.newObject());
    }

    /// Browsers send the cookies of all ports of a host, so consoles of several clusters need different names.
    private static String cookieName(HttpExchange exchange) {
        return "redpoll-console-" + exchange.localPort();
    }

    private static String sessionIdFromCookie(HttpExchange exchange) {
        var cookieName = cookieName(exchange);
        for (var header : exchange.headers("Cookie")) {
            for (var pair : header.split("; *", -1)) {
                if (pair.startsWith(cookieName + "=")) {
                    return pair.substring(cookieName.length() + 1);
                }
            }
        }
        return "";
    }

    /// Whether the request comes from a page of this console. The cookie does not prove that, because browsers send
    /// cookies to all ports of a host.
    private static boolean isSameOrigin(HttpExchange exchange) {
        var fetchSiteHeader = exchange.header("Sec-Fetch-Site");
        if (fetchSiteHeader != null && !fetchSiteHeader.equals("same-origin") && !fetchSiteHeader.equals("none")) {
            return false;
        }
        var origin = exchange.header("Origin");
        return origin == null || origin.replaceFirst("^https?://", "").equals(exchange.header("Host"));
    }

    private static boolean hasValidCsrfToken(HttpExchange exchange, Session session) {
        var token = exchange.header("X-Token");
        return token != null
                && MessageDigest.isEqual(
                        token.getBytes(StandardCharsets.UTF_8), session.csrfToken.getBytes(StandardCharsets.UTF_8));
    }

    private static JsonNode parseBody(HttpExchange exchange, int bytesMax) throws IOException {
        var bytes = exchange.requestBody();
        if (bytes == null || bytes.length > bytesMax) {
            throw new OperatorException("the request is larger than " + bytesMax / 1024 + " KiB");
        }
        return bytes.length == 0 ? Json.newObject() : MAPPER.readTree(bytes);
    }

    private static Map<String, String> parseQuery(HttpExchange exchange) {
        var query = new HashMap<String, String>();
        for (var pair : exchange.rawQuery().split("&", -1)) {
            int equalsSignIndex = pair.indexOf('=');
            if (equalsSignIndex > 0) {
                query.put(pair.substring(0, equalsSignIndex), urlDecode(pair.substring(equalsSignIndex + 1)));
            }
        }
        return query;
    }

    private static String urlDecode(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }

    /// Sends events until the browser closes the connection (server-sent events).
    private void serveEventStream(HttpExchange exchange, Session session, String endpoint) throws IOException {
        exchange.setHeader("Content-Type", "text/event-stream; charset=utf-8");
        exchange.setHeader("X-Accel-Buffering", "no"); // nginx would collect events
        exchange.beginStreamedResponse();
        try {
            consoleApi.handleStream(
                    session, endpoint, parseQuery(exchange), event -> sendEvent(exchange, "message", event));
        } catch (OperatorException e) {
            sendEvent(exchange, "failure", errorJson(String.valueOf(e.getMessage())));
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private static void sendEvent(HttpExchange exchange, String eventType, JsonNode data) throws IOException {
        exchange.writeToStream(("event: " + eventType + "\ndata: " + data + "\n\n").getBytes(StandardCharsets.UTF_8));
    }

    private static void sendJson(HttpExchange exchange, int httpStatus, JsonNode json) {
        exchange.setHeader("Content-Type", "application/json; charset=utf-8");
        exchange.sendResponse(httpStatus, json.toString().getBytes(StandardCharsets.UTF_8));
    }

    private static ObjectNode errorJson(@Nullable String text) {
        return Json.newObject().put("error", text);
    }

    @Override
    public void close() {
        httpListener.close();
        consoleApi.sessions().close();
    }
}
