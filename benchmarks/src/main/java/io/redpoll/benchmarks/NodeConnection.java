package io.redpoll.benchmarks;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/// A connection for commands whose reply is a single line.
final class NodeConnection implements CommandSink {
    private static final int LINES_MAX = 500;

    private final SocketChannel channel;
    private final ByteBuffer out = ByteBuffer.allocateDirect(1 << 20);
    private final ByteBuffer in = ByteBuffer.allocateDirect(1 << 16);
    private int expected;

    NodeConnection(int port) throws IOException {
        channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }

    @Override
    public void add(String... words) throws IOException {
        long size = 16;
        for (var word : words) {
            size += word.length() + 16;
        }
        if (expected == LINES_MAX || size > out.remaining()) {
            flush();
        }
        put("*" + words.length + "\r\n");
        for (var word : words) {
            put("$" + word.length() + "\r\n");
            put(word);
            put("\r\n");
        }
        expected++;
    }

    private void put(String ascii) {
        out.put(ascii.getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public void flush() throws IOException {
        out.flip();
        while (out.hasRemaining()) {
            channel.write(out);
        }
        out.clear();
        boolean begins = true;
        while (expected > 0) {
            in.clear();
            if (channel.read(in) < 0) {
                throw new EOFException();
            }
            in.flip();
            while (in.hasRemaining()) {
                byte each = in.get();
                if (begins && each == '-') {
                    in.position(in.position() - 1);
                    throw new IOException(
                            StandardCharsets.US_ASCII.decode(in).toString().strip());
                }
                begins = each == '\n';
                if (begins) {
                    expected--;
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
