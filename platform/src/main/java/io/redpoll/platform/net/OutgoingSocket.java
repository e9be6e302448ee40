package io.redpoll.platform.net;

import static io.redpoll.platform.net.PlainHandshakeCheck.RECORD_HEADER_BYTES;
import static io.redpoll.platform.net.PlainHandshakeCheck.RECORD_LENGTH_OFFSET;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/// A blocking connection to a server, with the TLS limits of [HandshakeLimit#forOutgoingConnection()] and
/// [JdkSslHandler].
///
/// It closes with a reset. Otherwise the kernel would keep a socket with unsent bytes for minutes, and count it
/// towards the memory limit.
///
/// One thread reads at a time.
public final class OutgoingSocket extends Socket {
    /// The heap is checked whenever the records grow by this much, because a check may collect garbage.
    private static final int HEAP_CHECK_STEP_BYTES = 2 << 10;

    private final OutgoingCharge handshakeHeapCharge = new OutgoingCharge();
    private volatile boolean isInHandshake;
    private volatile boolean isEncrypted;

    /// Whether the JDK has returned data from the last record that it has read.
    private boolean lastRecordHasPlaintext;

    private long tlsBytesRead;

    /// The data of a connection, with or without TLS. The timeout of the socket applies to `in`.
    public record Streams(InputStream in, OutputStream out, OutgoingSocket socket) implements Closeable {
        /// Closes the socket without TLS's `close_notify`, which would block as long as the server does not read.
        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    @Override
    public void connect(SocketAddress address, int timeoutMs) throws IOException {
        setSoLinger(true, 0);
        var source = SourceAddress.forConnectionTo(address);
        if (source != null) {
            bind(source);
        }
        super.connect(address, timeoutMs);
    }

    /// Keeps the kernel from enlarging the receive buffer to megabytes, which count towards a container's memory
    /// limit. Call it before connecting, if the server has only short replies to send.
    public void limitReceiveBuffer() throws IOException {
        setReceiveBufferSize(SocketBuffers.SMALL_BUFFER_BYTES);
    }

    /// Like [#limitReceiveBuffer()], for short requests.
    public void limitSendBuffer() throws IOException {
        setSendBufferSize(SocketBuffers.SMALL_BUFFER_BYTES);
    }

    /// The streams of the connected socket, without TLS.
    public Streams plainStreams() throws IOException {
        return new Streams(getInputStream(), getOutputStream(), this);
    }

    /// Runs the handshake on the connected socket.
    public Streams startTls(JdkSslContext context, String host, int port) throws IOException {
        isInHandshake = true;
        isEncrypted = true;
        try {
            var tlsSocket = (SSLSocket) context.context().getSocketFactory().createSocket(this, host, port, true);
            var configuredEngine =
                    context.newEngine(ByteBufAllocator.DEFAULT); // Netty applies settings only to engines
            tlsSocket.setEnabledProtocols(configuredEngine.getEnabledProtocols());
            tlsSocket.setEnabledCipherSuites(configuredEngine.getEnabledCipherSuites());
            tlsSocket.startHandshake();
            PostHandshakeLimit.requireFreeHeap();
            tlsSocket.setEnabledProtocols(new String[0]); // refuses a renegotiation
            return new Streams(new Decrypted(tlsSocket.getInputStream()), tlsSocket.getOutputStream(), this);
        } finally {
            isInHandshake = false;
            handshakeHeapCharge.release();
        }
    }

    /// The size of the TLS records that were read after the handshake, with their padding; 0 without TLS. For the
    /// thread that reads.
    public long tlsBytesRead() {
        return tlsBytesRead;
    }

    /// Hides the port from the JDK's TLS: see [JdkSslHandler#NO_RESUMPTION_PORT].
    @Override
    public int getPort() {
        return isEncrypted ? JdkSslHandler.NO_RESUMPTION_PORT : super.getPort();
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return isInHandshake ? new Records(super.getInputStream()) : super.getInputStream();
    }

    private static int readByte(InputStream in) throws IOException {
        var oneByte = new byte[1];
        return in.read(oneByte, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(oneByte[0]);
    }

    /// The bytes that the JDK reads, one record after the other.
    ///
    /// Reports no available bytes, because the JDK would skip them when it closes, as long as the server sends.
    private final class Records extends InputStream {
        private final InputStream socketInput;
        private final PostHandshakeLimit postHandshakeLimit =
                new PostHandshakeLimit(PostHandshakeLimit.FROM_SERVER_BYTES_MAX);
        private final ByteBuffer tlsRecordHeader = ByteBuffer.allocate(RECORD_HEADER_BYTES);
        private final PlainHandshakeCheck plainHandshakeCheck = new PlainHandshakeCheck();
        private int handshakeBytesRead;
        private int recordBytesRead;
        private int heapCheckThresholdBytes = HEAP_CHECK_STEP_BYTES;

        Records(InputStream socketInput) {
            this.socketInput = socketInput;
        }

        @Override
        public int read() throws IOException {
            return readByte(this);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            return isInHandshake ? readHandshake(bytes, offset, length) : readRecord(bytes, offset, length);
        }

        /// Charges bytes before the JDK parses them, because many threads may do that at once.
        private int readHandshake(byte[] bytes, int offset, int length) throws IOException {
            int bytesRead = socketInput.read(bytes, offset, length);
            handshakeBytesRead += Math.max(bytesRead, 0);
            HandshakeLimit.checkLimitAndCharge(
                    handshakeBytesRead, OutgoingCharge.HANDSHAKE_BYTES_MAX, handshakeHeapCharge);
            plainHandshakeCheck.check(ByteBuffer.wrap(bytes, offset, Math.max(bytesRead, 0)));
            return bytesRead;
        }

        /// Counts a record when the JDK asks for the next one. By then it has returned all data of the record.
        private int readRecord(byte[] bytes, int offset, int length) throws IOException {
            if (unreadRecordBytes() == 0) {
                postHandshakeLimit.countAndCheckRecord(recordBytesRead, lastRecordHasPlaintext);
                recordBytesRead = 0;
                lastRecordHasPlaintext = false;
            }
            int bytesRead = socketInput.read(bytes, offset, Math.min(length, unreadRecordBytes()));
            if (bytesRead > 0) {
                if (recordBytesRead < RECORD_HEADER_BYTES) {
                    tlsRecordHeader.put(recordBytesRead, bytes, offset, bytesRead);
                }
                recordBytesRead += bytesRead;
                tlsBytesRead += bytesRead;
                if (recordBytesRead == RECORD_HEADER_BYTES) {
                    checkRecordSize(RECORD_HEADER_BYTES + unreadRecordBytes());
                }
            }
            return bytesRead;
        }

        /// The JDK enlarges two buffers as soon as it has the header, and keeps them.
        private void checkRecordSize(int bytes) throws SSLException {
            if (bytes > JdkSslHandler.TLS_RECORD_BYTES_MAX) {
                throw new SSLException("a TLS record has more than " + JdkSslHandler.TLS_RECORD_BYTES_MAX + " bytes");
            }
            if (bytes > heapCheckThresholdBytes) {
                heapCheckThresholdBytes = bytes + HEAP_CHECK_STEP_BYTES;
                PostHandshakeLimit.requireFreeHeap();
            }
        }

        /// The rest of the header, or else of the record.
        private int unreadRecordBytes() {
            int bodyBytes = recordBytesRead < RECORD_HEADER_BYTES ? 0 : tlsRecordHeader.getChar(RECORD_LENGTH_OFFSET);
            return RECORD_HEADER_BYTES + bodyBytes - recordBytesRead;
        }
    }

    /// The data that the JDK returns.
    private final class Decrypted extends InputStream {
        private final InputStream decryptedInput;

        Decrypted(InputStream decryptedInput) {
            this.decryptedInput = decryptedInput;
        }

        @Override
        public int read() throws IOException {
            return readByte(this);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int bytesRead = decryptedInput.read(bytes, offset, length);
            lastRecordHasPlaintext |= bytesRead > 0;
            return bytesRead;
        }

        @Override
        public int available() throws IOException {
            return decryptedInput.available();
        }

        @Override
        public void close() throws IOException {
            decryptedInput.close();
        }
    }
}
