package io.redpoll.proto.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.redpoll.proto.peer.PeerErrors.LoginException;
import io.redpoll.proto.peer.PeerErrors.OtherServerException;
import io.redpoll.proto.resp.CommandEncoder;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The client's side of the switch from RESP to HTTP/2. To gRPC, the connection is not open until the switch is done.
///
/// A failed AUTH does not end the handshake, because the server may need no password.
final class UpgradeHandshake extends ByteToMessageDecoder {
    /// Long enough for a peer that is just starting on a busy machine.
    private static final int TIMEOUT_SECONDS = 20;

    private static final int REPLY_LINE_BYTES_MAX = 4096;

    /// The first byte of the record with which a TLS server refuses a client (RFC 8446, section 5.1).
    private static final byte TLS_ALERT_RECORD_TYPE = 21;

    /// Asked each time, because a login can be large, and can change while many handshakes wait.
    private final Supplier<PeerLogin> currentLogin;

    private final String upgradeRequest;
    private final boolean isEncrypted;
    private boolean awaitsAuthReply;
    private String authError = "";

    UpgradeHandshake(Supplier<PeerLogin> currentLogin, String upgradeRequest, boolean isEncrypted) {
        this.upgradeRequest = upgradeRequest;
        this.currentLogin = currentLogin;
        this.isEncrypted = isEncrypted;
    }

    /// Sends both commands in one piece, by which a server with too many clients recognizes a peer.
    @Override
    public void channelActive(ChannelHandlerContext context) {
        var requestBuffer = context.alloc().buffer();
        var login = currentLogin.get();
        awaitsAuthReply = !login.password().isEmpty();
        if (awaitsAuthReply) {
            requestBuffer.writeBytes(CommandEncoder.encode(CommandEncoder.authCommand(login.user(), login.password())));
        }
        requestBuffer.writeCharSequence(upgradeRequest, UTF_8);
        context.writeAndFlush(requestBuffer);
        var timeoutTask = context.executor()
                .schedule(
                        () -> fail(context, new IOException("no reply within " + TIMEOUT_SECONDS + " s")),
                        TIMEOUT_SECONDS,
                        TimeUnit.SECONDS);
        context.channel().closeFuture().addListener(closed -> timeoutTask.cancel(false));
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.getByte(in.readerIndex()) == TLS_ALERT_RECORD_TYPE) {
            in.skipBytes(in.readableBytes());
            fail(context, new PeerErrors.TlsRequiredException());
            return;
        }
        int lineBytes = in.bytesBefore((byte) '\n') + 1;
        if (lineBytes == 0 || lineBytes > REPLY_LINE_BYTES_MAX) {
            if (in.readableBytes() > REPLY_LINE_BYTES_MAX) {
                in.skipBytes(in.readableBytes());
                fail(context, new IOException("it does not speak Redis's protocol"));
            }
            return;
        }
        var reply = in.readCharSequence(lineBytes, UTF_8).toString().strip();
        if (awaitsAuthReply) {
            awaitsAuthReply = false;
            authError = reply.startsWith("-") ? reply.substring(1) : "";
        } else if (reply.equals("+OK")) {
            context.fireChannelActive();
            context.pipeline().remove(this); // passes on the first bytes of HTTP/2
        } else {
            in.skipBytes(in.readableBytes());
            fail(context, exceptionForErrorReply(reply.startsWith("-") ? reply.substring(1) : reply));
        }
    }

    private IOException exceptionForErrorReply(String error) {
        if (error.startsWith("ERR unknown command") || error.startsWith("ERR unsupported command")) {
            return new OtherServerException();
        }
        if (error.startsWith("NOAUTH")) {
            return new LoginException(withoutTrailingPeriod(authError.isEmpty() ? error : authError) + ". "
                    + currentLogin.get().adviceForFailedLogin());
        }
        return error.startsWith("DENIED") ? new LoginException(error) : new IOException(error);
    }

    private static String withoutTrailingPeriod(String text) {
        return text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
    }

    /// A server that refuses the connection sends one error and closes it.
    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
        var advice = isEncrypted ? "" : ". If the port needs TLS, set tls-replication or tls-cluster";
        context.fireExceptionCaught(
                authError.isEmpty()
                        ? new IOException("it has closed the connection" + advice)
                        : exceptionForErrorReply(authError));
        super.channelInactive(context);
    }

    private static void fail(ChannelHandlerContext context, IOException cause) {
        if (!context.isRemoved()) {
            context.fireExceptionCaught(cause);
            context.close();
        }
    }
}
