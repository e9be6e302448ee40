package io.redpoll.node.rebuild;

import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.nio.charset.StandardCharsets;

/// Writes the commands that build a key as it is now: `SET key value [PXAT ms]`, or what builds a collection and
/// `PEXPIREAT`. Used by snapshots in text form and by the journal.
public final class KeyCommandWriter implements SnapshotSink {
    private static final byte[] SET = word("SET");
    private static final byte[] PXAT = word("PXAT");
    private static final byte[] PEXPIREAT = word("PEXPIREAT");

    private final RespWriter text;
    private final Runnable between;

    /// @param text receives the commands; the caller keeps ownership of it
    public KeyCommandWriter(RespWriter text) {
        this(text, () -> {});
    }

    /// @param between called between two commands that build one value, so that the caller can drain the writer
    public KeyCommandWriter(RespWriter text, Runnable between) {
        this.text = text;
        this.between = between;
    }

    static byte[] word(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {
        boolean expires = expiresAtMs != Strings.NO_EXPIRY;
        text.array(expires ? 5 : 3);
        text.bulk(SET);
        text.bulk(key);
        text.bulk(value);
        if (expires) {
            text.bulk(PXAT);
            text.bulk(Math.max(1, expiresAtMs)); // SET refuses 0, but a file of another server may contain it
        }
    }

    /// Writes a string as SETRANGE commands, for a key that does not exist. The expiry time and the last part come
    /// first, so that the value is never copied.
    public void stringInParts(Slice key, Slice value, long expiresAtMs, int partBytes) {
        if (expiresAtMs != Strings.NO_EXPIRY) {
            string(0, key, new Slice().point(value.address(), 0), expiresAtMs, 0);
        }
        for (int end = value.length(); end > 0; end -= partBytes) {
            int start = Math.max(0, end - partBytes);
            between.run();
            text.array(4);
            text.bulk(JournalKeywords.SETRANGE);
            text.bulk(key);
            text.bulk(start);
            text.bulk(value.address() + start, end - start);
        }
    }

    @Override
    public void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
        ElementCommandWriter.write(key, value, text, between);
        expiry(key, expiresAtMs, text);
    }

    /// Writes a PEXPIREAT, unless the time is [Strings#NO_EXPIRY].
    static void expiry(Slice key, long expiresAtMs, RespWriter text) {
        if (expiresAtMs != Strings.NO_EXPIRY) {
            text.array(3);
            text.bulk(PEXPIREAT);
            text.bulk(key);
            text.bulk(expiresAtMs);
        }
    }
}
