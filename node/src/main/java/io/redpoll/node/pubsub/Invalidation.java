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
    private static final byte[] PUSH = ascii(">2\r\n$10\r\ninvalidate\r\n");
    private static final byte[] MESSAGE = ascii("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n");
    private static final byte[] NULL = ascii("_\r\n");
    private static final byte[] NIL = ascii("$-1\r\n");

    /// Replaces any number of invalidations if too many are queued: it says that all keys may have changed. It is also
    /// delivered to a client that is the target of a redirection.
    static final Invalidation OF_MANY = ofAll().redirected();

    private final byte[] inResp3;
    private final byte[] inResp2;
    private final byte[] keys;
    private final Mailbox.SharedBytes shared;
    private final boolean redirected;

    private Invalidation(byte[] inResp3, byte[] inResp2, byte[] keys) {
        this(inResp3, inResp2, keys, new Mailbox.SharedBytes(keys.length), false);
    }

    private Invalidation(byte[] inResp3, byte[] inResp2, byte[] keys, Mailbox.SharedBytes shared, boolean redirected) {
        this.shared = shared;
        this.inResp3 = inResp3;
        this.inResp2 = inResp2;
        this.keys = keys;
        this.redirected = redirected;
    }

    /// For these keys.
    static Invalidation of(Collection<byte[]> keys) {
        var body = new ByteArrayOutputStream();
        body.writeBytes(ascii("*" + keys.size() + "\r\n"));
        for (var key : keys) {
            body.writeBytes(ascii("$" + key.length + "\r\n"));
            body.writeBytes(key);
            body.write('\r');
            body.write('\n');
        }
        return new Invalidation(PUSH, MESSAGE, body.toByteArray());
    }

    /// For this key.
    static Invalidation of(byte[] key) {
        return of(List.of(key));
    }

    /// For all keys.
    static Invalidation ofAll() {
        return new Invalidation(PUSH, MESSAGE, new byte[0]);
    }

    /// For a session whose redirection target has disconnected.
    static Invalidation brokenRedirect(long id) {
        return new Invalidation(ascii(">2\r\n$21\r\ntracking-redir-broken\r\n"), new byte[0], ascii(":" + id + "\r\n"));
    }

    /// The same message for a session that receives it on behalf of another.
    Invalidation redirected() {
        return new Invalidation(inResp3, inResp2, keys, shared, true);
    }

    @Override
    public int bytes() {
        return inResp2.length + keys.length;
    }

    @Override
    public Mailbox.SharedBytes sharedBytes() {
        return shared;
    }

    @Override
    public void writeTo(ByteBuf out, Session to) {
        if (to.reply().protocol() >= 3) {
            out.writeBytes(inResp3);
            out.writeBytes(keys.length == 0 ? NULL : keys);
        } else if (redirected && to.subscriptions().isSubscriber()) {
            out.writeBytes(inResp2);
            out.writeBytes(keys.length == 0 ? NIL : keys);
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
