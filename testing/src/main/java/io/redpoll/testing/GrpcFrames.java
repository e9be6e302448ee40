package io.redpoll.testing;

import static io.redpoll.testing.Http2Frames.ACK;
import static io.redpoll.testing.Http2Frames.DATA;
import static io.redpoll.testing.Http2Frames.END_HEADERS;
import static io.redpoll.testing.Http2Frames.END_STREAM;
import static io.redpoll.testing.Http2Frames.HEADERS;
import static io.redpoll.testing.Http2Frames.PREFACE;
import static io.redpoll.testing.Http2Frames.RST_STREAM;
import static io.redpoll.testing.Http2Frames.SETTINGS;
import static io.redpoll.testing.Http2Frames.WINDOW_UPDATE;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Builds the bytes of a gRPC client that misbehaves: it ignores flow control, and accepts no reply.
public final class GrpcFrames {
    private static final int PAYLOAD_BYTES_MAX = 16 << 10;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private int streamId;

    public GrpcFrames() {
        out.writeBytes(PREFACE.getBytes(StandardCharsets.US_ASCII));
        writeFrame(SETTINGS, 0, new byte[] {0, 4, 0, 0, 0, 0}); // the window of each stream is 0
        writeFrame(SETTINGS, ACK, new byte[0]);
    }

    /// Begins a call, to which the next frames belong.
    public GrpcFrames beginCall(String method) {
        return beginRequest("POST", "/" + method);
    }

    /// Opens a stream with any HTTP request.
    public GrpcFrames beginRequest(String httpMethod, String path) {
        streamId += streamId == 0 ? 1 : 2;
        var headers =
                ":method=" + httpMethod + " :scheme=http :path=" + path + " content-type=application/grpc te=trailers";
        writeFrame(HEADERS, END_HEADERS, Http2Frames.literalHeaders(headers));
        return this;
    }

    public GrpcFrames message(byte[] message) {
        return messagePrefix(message.length).data(message);
    }

    /// Announces a message.
    public GrpcFrames messagePrefix(int messageBytes) {
        return data(ByteBuffer.allocate(5).putInt(1, messageBytes).array());
    }

    public GrpcFrames data(byte[] bytes) {
        for (int at = 0; at < bytes.length; at += PAYLOAD_BYTES_MAX) {
            writeFrame(DATA, 0, Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + PAYLOAD_BYTES_MAX)));
        }
        return this;
    }

    /// Adds frames with one zero each.
    public GrpcFrames oneByteDataFrames(int count) {
        for (int i = 0; i < count; i++) {
            data(new byte[1]);
        }
        return this;
    }

    /// Adds a frame that the server must answer with RST_STREAM (RFC 9113, section 6.9).
    public GrpcFrames provokeStreamError() {
        writeFrame(WINDOW_UPDATE, 0, new byte[4]);
        return this;
    }

    public void endRequest() {
        writeFrame(DATA, END_STREAM, new byte[0]);
    }

    public void cancel() {
        writeFrame(RST_STREAM, 0, new byte[] {0, 0, 0, 8});
    }

    private void writeFrame(int type, int flags, byte[] payload) {
        out.writeBytes(Http2Frames.frame(type, flags, streamId, payload));
    }

    public byte[] toBytes() {
        return out.toByteArray();
    }
}
