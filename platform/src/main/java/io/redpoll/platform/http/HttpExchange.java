package io.redpoll.platform.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A request and its response. Used by one thread at a time.
public final class HttpExchange {
    private final Channel channel;
    private final int localPort;
    private final HttpRequest request;
    private final URI uri;
    private final Duration writeTimeout;
    private final HttpHeaders responseHeaders = new DefaultHttpHeaders();

    /// Null if the body is too long.
    private @Nullable ByteArrayOutputStream requestBody = new ByteArrayOutputStream(0);

    private @Nullable ChannelFuture lastWriteFuture;

    HttpExchange(SocketChannel channel, HttpRequest request, URI uri, Duration writeTimeout) {
        this.channel = channel;
        this.localPort = channel.localAddress().getPort();
        this.request = request;
        this.uri = uri;
        this.writeTimeout = writeTimeout;
        responseHeaders.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }

    /// The port at which the request arrived.
    public int localPort() {
        return localPort;
    }

    public String method() {
        return request.method().name();
    }

    /// The decoded path; empty if there is none.
    public String path() {
        return Objects.requireNonNullElse(uri.getPath(), "");
    }

    /// The query as it was sent; empty if there is none.
    public String rawQuery() {
        return Objects.requireNonNullElse(uri.getRawQuery(), "");
    }

    /// The first header of the request with this name; null if there is none.
    public @Nullable String header(String name) {
        return request.headers().get(name);
    }

    public List<String> headers(String name) {
        return request.headers().getAll(name);
    }

    /// The body of the request; null if it was longer than [HttpListener.Handler#requestBodyBytesMax].
    public byte @Nullable [] requestBody() {
        return requestBody == null ? null : requestBody.toByteArray();
    }

    /// Returns false if the body is too long.
    boolean tryAppendToRequestBody(byte[] bytes, int bytesMax) {
        if (requestBody != null && bytes.length <= bytesMax - requestBody.size()) {
            requestBody.writeBytes(bytes);
        } else {
            requestBody = null;
        }
        return requestBody != null;
    }

    /// Sets a header of the response.
    public void setHeader(String name, String value) {
        responseHeaders.set(name, value);
    }

    /// Sends the whole response, without waiting for the peer. The content must not be changed any more.
    public void sendResponse(int statusCode, byte[] content) {
        var responseBody = method().equals("HEAD") ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(content);
        var response =
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(statusCode), responseBody);
        response.headers().set(responseHeaders).setInt(HttpHeaderNames.CONTENT_LENGTH, content.length);
        lastWriteFuture = channel.writeAndFlush(response);
    }

    /// Begins a response with status 200 whose content ends when the handler returns.
    public void beginStreamedResponse() {
        lastWriteFuture = channel.writeAndFlush(
                new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK, responseHeaders));
    }

    /// Sends more content after [#beginStreamedResponse()], and waits until the operating system has taken it.
    ///
    /// @throws IOException if the peer has closed the connection, or does not read in time
    public void writeToStream(byte[] content) throws IOException {
        var writeFuture = channel.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(content)));
        lastWriteFuture = writeFuture;
        try {
            if (!writeFuture.await(writeTimeout.toMillis()) || !writeFuture.isSuccess()) {
                throw new IOException("the peer does not receive the response", writeFuture.cause());
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /// Whether a response has begun.
    public boolean hasResponseBegun() {
        return lastWriteFuture != null;
    }

    /// Closes the socket unless the operating system has taken the response. Waits until the event loop has done
    /// that, so that responses cannot pile up in its queue.
    void abortIfUnsent() {
        var abortTask = channel.eventLoop().submit(() -> {
            var firstContext = channel.pipeline().firstContext();
            if (firstContext != null && lastWriteFuture != null && !lastWriteFuture.isDone()) {
                firstContext.close();
            }
        });
        abortTask.awaitUninterruptibly();
    }

    void closeWhenSent() {
        var writeFuture = lastWriteFuture != null
                ? lastWriteFuture
                : channel.writeAndFlush(emptyResponse(HttpResponseStatus.INTERNAL_SERVER_ERROR));
        writeFuture.addListener(ChannelFutureListener.CLOSE);
    }

    static FullHttpResponse emptyResponse(HttpResponseStatus status) {
        var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.EMPTY_BUFFER);
        response.headers()
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
                .setInt(HttpHeaderNames.CONTENT_LENGTH, 0);
        return response;
    }
}
