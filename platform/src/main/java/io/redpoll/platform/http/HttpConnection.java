package io.redpoll.platform.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// One connection of an [HttpListener]: reads a request, has it answered, and closes. Used by the event loop.
final class HttpConnection extends SimpleChannelInboundHandler<Object> {
    private static final Logger LOG = Logger.getLogger(HttpConnection.class.getName());

    private static final int HEADER_BYTES_MAX = 16 << 10;

    /// A header needs about 100 bytes of memory, however short it is.
    private static final int HEADERS_MAX = 100;

    /// Netty copies the value of a header for each line that continues it.
    private static final int REQUEST_LINES_MAX = 2 * HEADERS_MAX;

    /// In a chunk of its own, one byte of a body comes with two lines, and may end a third.
    private static final int LINES_PER_BODY_BYTE_MAX = 3;

    private final SocketChannel channel;
    private final InetAddress peerAddress;
    private final HttpListener.Limits limits;
    private final HttpListener.Handler handler;
    private final Executor handlerExecutor;
    private final Consumer<HttpConnection> onConnectionEnded;

    private @Nullable HttpExchange exchange;
    private @Nullable Future<?> timeoutTask;
    private int headerCount;
    private int bodyBytesMax;
    private boolean isReadingRequest = true;
    private boolean isHandlerRunning;

    /// @param onConnectionEnded called when the connection is closed and no thread works for it any more
    HttpConnection(
            SocketChannel channel,
            HttpListener.Limits limits,
            HttpListener.Handler handler,
            Executor handlerExecutor,
            Consumer<HttpConnection> onConnectionEnded) {
        this.channel = channel;
        this.peerAddress = channel.remoteAddress().getAddress();
        this.limits = limits;
        this.handler = handler;
        this.handlerExecutor = handlerExecutor;
        this.onConnectionEnded = onConnectionEnded;
    }

    void start() {
        var countingHeadersFactory =
                DefaultHttpHeadersFactory.headersFactory().withNameValidator(this::countAndValidateHeader);
        var decoderConfig = new HttpDecoderConfig()
                .setMaxInitialLineLength(limits.requestLineBytesMax())
                .setMaxHeaderSize(HEADER_BYTES_MAX)
                .setHeadersFactory(countingHeadersFactory)
                .setTrailersFactory(countingHeadersFactory);
        channel.pipeline()
                .addLast(new LineLimit(), new HttpRequestDecoder(decoderConfig), new HttpResponseEncoder(), this);
        startTimeout();
        channel.closeFuture().addListener(_ -> reportEndIfDone());
    }

    private void countAndValidateHeader(CharSequence name) {
        if (++headerCount > HEADERS_MAX) {
            throw new TooLongHttpHeaderException("more than " + HEADERS_MAX + " headers");
        }
        DefaultHttpHeadersFactory.headersFactory().getNameValidator().validateName(name);
    }

    /// Gives the decoder one line at a time, and refuses a request with too many.
    private final class LineLimit extends SimpleChannelInboundHandler<ByteBuf> {
        private long lineCount;

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf received) {
            while (isReadingRequest && received.isReadable()) {
                int lineBytes = received.bytesBefore((byte) '\n') + 1;
                if (lineBytes > 0 && ++lineCount > REQUEST_LINES_MAX + (long) LINES_PER_BODY_BYTE_MAX * bodyBytesMax) {
                    refuseRequest(new TooLongHttpHeaderException("too many lines"));
                } else {
                    context.fireChannelRead(
                            received.readRetainedSlice(lineBytes > 0 ? lineBytes : received.readableBytes()));
                }
            }
        }
    }

    InetAddress peerAddress() {
        return peerAddress;
    }

    /// Whether the connection waits for its peer to send the request or to receive the answer.
    boolean isWaitingForPeer() {
        return !isHandlerRunning;
    }

    /// Closes the socket at once. Closing the channel would wait until TLS has sent its last message.
    void abort() {
        var firstContext = channel.pipeline().firstContext();
        if (firstContext != null) {
            firstContext.close();
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
        if (!isReadingRequest || !(message instanceof HttpObject part)) {
            return;
        }
        if (part.decoderResult().isFailure()) {
            refuseRequest(part.decoderResult().cause());
            return;
        }
        if (part instanceof HttpRequest request) {
            beginExchange(request);
        }
        var currentExchange = exchange;
        if (currentExchange != null && part instanceof HttpContent content) {
            boolean bodyFits =
                    currentExchange.tryAppendToRequestBody(ByteBufUtil.getBytes(content.content()), bodyBytesMax);
            if (!bodyFits || content instanceof LastHttpContent) {
                stopReading();
                stopTimeout();
                isHandlerRunning = true;
                handlerExecutor.execute(() -> runHandler(currentExchange));
            }
        }
    }

    private void beginExchange(HttpRequest request) {
        try {
            var newExchange = new HttpExchange(channel, request, new URI(request.uri()), limits.timeout());
            bodyBytesMax = handler.requestBodyBytesMax(newExchange);
            exchange = newExchange;
        } catch (URISyntaxException e) {
            refuseRequest(e);
        }
    }

    private void refuseRequest(Throwable reason) {
        stopReading();
        var status = switch (reason) {
            case TooLongHttpLineException _ -> HttpResponseStatus.REQUEST_URI_TOO_LONG;
            case TooLongFrameException _ -> HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE;
            default -> HttpResponseStatus.BAD_REQUEST;
        };
        channel.writeAndFlush(HttpExchange.emptyResponse(status)).addListener(ChannelFutureListener.CLOSE);
    }

    /// From now on, received bytes are discarded without being parsed.
    private void stopReading() {
        isReadingRequest = false;
        channel.pipeline().remove(HttpRequestDecoder.class);
    }

    /// Runs on a virtual thread.
    private void runHandler(HttpExchange currentExchange) {
        try {
            handler.handleRequest(currentExchange);
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.FINE, "Cannot answer an HTTP request", e);
        } finally {
            try {
                channel.eventLoop().execute(() -> onHandlerFinished(currentExchange));
            } catch (RejectedExecutionException closed) {
                // The listener has closed all connections.
            }
        }
    }

    private void onHandlerFinished(HttpExchange currentExchange) {
        isHandlerRunning = false;
        startTimeout();
        currentExchange.closeWhenSent();
        reportEndIfDone();
    }

    private void startTimeout() {
        timeoutTask = channel.eventLoop().schedule(this::abort, limits.timeout().toNanos(), TimeUnit.NANOSECONDS);
    }

    private void stopTimeout() {
        if (timeoutTask != null) {
            timeoutTask.cancel(false);
        }
    }

    private void reportEndIfDone() {
        if (!isHandlerRunning && !channel.isOpen()) {
            stopTimeout();
            onConnectionEnded.accept(this);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (isReadingRequest && event instanceof ChannelInputShutdownEvent) {
            abort();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.log(Level.FINE, "Closing an HTTP connection", cause);
        abort();
    }
}
