package io.redpoll.proto.net;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/// A blocking connection to another server, whose TLS handshake has the limits of [HandshakeLimit#outgoing()].
public final class OutgoingSocket extends Socket {
    private final OutgoingCharge charge = new OutgoingCharge();
    private volatile boolean isInHandshake;
    private int handshakeBytes;

    /// Runs the handshake on the connected socket. Closing the returned socket closes this one, too.
    public Socket encrypt(SSLContext context, String host, int port) throws IOException {
        isInHandshake = true;
        try {
            var encrypted = (SSLSocket) context.getSocketFactory().createSocket(this, host, port, true);
            encrypted.startHandshake();
            return encrypted;
        } finally {
            isInHandshake = false;
            charge.release();
        }
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return isInHandshake ? new Counted(super.getInputStream()) : super.getInputStream();
    }

    /// Charges bytes before the JDK parses them, because many threads may do that at once.
    private final class Counted extends FilterInputStream {
        Counted(InputStream plain) {
            super(plain);
        }

        @Override
        public int read() throws IOException {
            int value = in.read();
            count(1);
            return value;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = in.read(bytes, offset, length);
            count(Math.max(count, 0));
            return count;
        }

        private void count(int bytes) throws IOException {
            if (isInHandshake) {
                handshakeBytes += bytes;
                HandshakeLimit.check(handshakeBytes, OutgoingCharge.BYTES_MAX, charge);
            }
        }
    }
}
