package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.platform.bytes.Slice;

/// The reply of HSCAN, SSCAN and ZSCAN: a cursor and an array. The cursor comes first, but is known only at the end.
final class ElementsReply {
    private final Call call;
    private final ScanOptions options;
    private final int replyStartIndex;
    private int itemCount;

    ElementsReply(Call call, ScanOptions options) {
        this.call = call;
        this.options = options;
        this.replyStartIndex = call.reply().size();
    }

    /// Writes the empty reply for a missing key. As in Redis, this reply takes precedence over an error in the options.
    static void replyEmpty(Call call) {
        call.reply().array(2);
        call.reply().bulk("0");
        call.reply().array(0);
    }

    /// Adds an element, if its name matches the scan's pattern.
    void addIfMatches(Slice name) {
        if (options.matchesPattern(name)) {
            call.reply().bulk(name);
            itemCount++;
        }
    }

    /// Adds an element and its value, if its name matches the scan's pattern.
    void addIfMatches(Slice name, Slice value) {
        if (options.matchesPattern(name)) {
            call.reply().bulk(name);
            call.reply().bulk(value);
            itemCount += 2;
        }
    }

    /// Adds a member and its score, if its name matches the scan's pattern. The score is a string even in RESP3.
    void addIfMatches(Slice name, double score) {
        if (options.matchesPattern(name)) {
            call.reply().bulk(name);
            call.reply().bulk(score);
            itemCount += 2;
        }
    }

    /// Completes the reply.
    void finishWithCursor(long cursor) {
        var reply = call.reply();
        reply.insertArrayHeader(replyStartIndex, itemCount);
        reply.insertBulk(replyStartIndex, call.scratch(Long.toUnsignedString(cursor)));
        reply.insertArrayHeader(replyStartIndex, 2);
    }
}
