package io.redpoll.node.pubsub;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.session.Mailbox;
import io.redpoll.node.session.Session;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;

/// Tells a client that keys which it may have cached have changed, or that it will get no more such messages.
///
/// A RESP3 client gets it as a push. A RESP2 client gets it only if another client redirects its invalidations there.
/// It then arrives as a pub/sub message, no matter which channel the client subscribes to (tracking.c,
/// sendTrackingMessage).
final class Invalidation implements Mailbox.PushMessage {
    private static final byte[] RESP3_PUSH_HEADER = ascii(">2\r\n$10\r\ninvalidate\r\n");
    private static final byte[] RESP2_MESSAGE_HEADER = ascii("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n");
    private static final byte[] RESP3_NULL = ascii("_\r\n");
    private static final byte[] RESP2_NIL = ascii("$-1\r\n");

    /// Replaces any number of invalidations if too many are queued: it says that all keys may have changed. It is also
    /// delivered to a client that is the target of a redirection.
    static final Invalidation INVALIDATE_ALL_ON_OVERFLOW = forAllKeys().asRedirected();

    private final byte[] resp3Header;
    private final byte[] resp2Header;
    private final byte[] encodedKeys;
    private final Mailbox.SharedBytes sharedBytes;
    private final boolean isRedirected;

    private Invalidation(byte[] resp3Header, byte[] resp2Header, byte[] encodedKeys) {
        this(resp3Header, resp2Header, encodedKeys, new Mailbox.SharedBytes(encodedKeys.length), false);
    }

    private Invalidation(
            byte[] resp3Header,
            byte[] resp2Header,
            byte[] encodedKeys,
            Mailbox.SharedBytes sharedBytes,
            boolean isRedirected) {
        this.sharedBytes = sharedBytes;
        this.resp3Header = resp3Header;
        this.resp2Header = resp2Header;
        this.encodedKeys = encodedKeys;
        this.isRedirected = isRedirected;
    }

    /// For these keys.
    static Invalidation forKeys(Collection<byte[]> keys) {
        var body = new ByteArrayOutputStream();
        body.writeBytes(ascii("*" + keys.size() + "\r\n"));
        for (var key : keys) {
            body.writeBytes(ascii("$" + key.length + "\r\n"));
            body.writeBytes(key);
            body.write('\r');
            body.write('\n');
        }
        return new Invalidation(RESP3_PUSH_HEADER, RESP2_MESSAGE_HEADER, body.toByteArray());
    }

    /// For this key.
    static Invalidation forKey(byte[] key) {
        return forKeys(List.of(key));
    }

    /// For all keys.
    static Invalidation forAllKeys() {
        return new Invalidation(RESP3_PUSH_HEADER, RESP2_MESSAGE_HEADER, new byte[0]);
    }

    /// For a session whose redirection target has disconnected.
    static Invalidation forBrokenRedirect(long redirectClientId) {
        return new Invalidation(
                ascii(">2\r\n$21\r\ntracking-redir-broken\r\n"), new byte[0], ascii(":" + redirectClientId + "\r\n"));
    }

    /// The same message for a session that receives it on behalf of another.
    Invalidation asRedirected() {
        return new Invalidation(resp3Header, resp2Header, encodedKeys, sharedBytes, true);
    }

    @Override
    public int encodedBytes() {
        return resp2Header.length + encodedKeys.length;
    }

    @Override
    public Mailbox.SharedBytes sharedHeapCharge() {
        return sharedBytes;
    }

    @Override
    public void writeTo(ByteBuf out, Session recipient) {
        if (recipient.reply().protocol() >= 3) {
            out.writeBytes(resp3Header);
            out.writeBytes(encodedKeys.length == 0 ? RESP3_NULL : encodedKeys);
        } else if (isRedirected && recipient.subscriptions().isSubscriber()) {
            out.writeBytes(resp2Header);
            out.writeBytes(encodedKeys.length == 0 ? RESP2_NIL : encodedKeys);
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
