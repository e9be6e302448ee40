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
    private static final byte[] SET = asciiBytes("SET");
    private static final byte[] PXAT = asciiBytes("PXAT");
    private static final byte[] PEXPIREAT = asciiBytes("PEXPIREAT");

    private final RespWriter out;
    private final Runnable betweenCommands;

    /// @param out receives the commands; the caller keeps ownership of it
    public KeyCommandWriter(RespWriter out) {
        this(out, () -> {});
    }

    /// @param betweenCommands called between two commands that build one value, so that the caller can drain the
    ///     writer
    public KeyCommandWriter(RespWriter out, Runnable betweenCommands) {
        this.out = out;
        this.betweenCommands = betweenCommands;
    }

    static byte[] asciiBytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void onString(int database, Slice key, Slice value, long expiresAtMs, int usageMark) {
        boolean expires = expiresAtMs != Strings.NO_EXPIRY;
        out.array(expires ? 5 : 3);
        out.bulk(SET);
        out.bulk(key);
        out.bulk(value);
        if (expires) {
            out.bulk(PXAT);
            out.bulk(Math.max(1, expiresAtMs)); // SET refuses 0, but a file of another server may contain it
        }
    }

    /// Writes a string as SETRANGE commands, for a key that does not exist. The expiry time and the last part come
    /// first, so that the value is never copied.
    public void writeStringInParts(Slice key, Slice value, long expiresAtMs, int partBytes) {
        if (expiresAtMs != Strings.NO_EXPIRY) {
            onString(0, key, new Slice().point(value.address(), 0), expiresAtMs, 0);
        }
        for (int partEndOffset = value.length(); partEndOffset > 0; partEndOffset -= partBytes) {
            int partStartOffset = Math.max(0, partEndOffset - partBytes);
            betweenCommands.run();
            out.array(4);
            out.bulk(JournalKeywords.SETRANGE);
            out.bulk(key);
            out.bulk(partStartOffset);
            out.bulk(value.address() + partStartOffset, partEndOffset - partStartOffset);
        }
    }

    @Override
    public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int usageMark) {
        ElementCommandWriter.write(key, value, out, betweenCommands);
        writeExpiry(key, expiresAtMs, out);
    }

    /// Writes a PEXPIREAT, unless the time is [Strings#NO_EXPIRY].
    static void writeExpiry(Slice key, long expiresAtMs, RespWriter out) {
        if (expiresAtMs != Strings.NO_EXPIRY) {
            out.array(3);
            out.bulk(PEXPIREAT);
            out.bulk(key);
            out.bulk(expiresAtMs);
        }
    }
}
