package io.redpoll.node.family;

import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.BLOCKING;
import static io.redpoll.node.command.Flag.FAST;

import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.family.SortedSetPopCommands.PopOptions;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;

/// BZPOPMIN and similar commands: remove members from sorted sets, or wait for them.
public final class BlockingSortedSetCommands implements Family {
    @Override
    public Group group() {
        return Group.SORTED_SET;
    }

    final Command bzpopmin = writes("bzpopmin key [key ...] timeout:double", FAST, BLOCKING)
            .does("Removes and returns the member with the smallest score, or waits for one.")
            .since("5.0.0", "O(log(N)) where N is the number of members")
            .keyAccess(KeyAccess.TAKES)
            .by(this::bzpopmin);

    /// Replies with an array of key, member and score, of the first key that has members; nil after the timeout in
    /// seconds, where 0 means none. Journalled as ZPOPMIN.
    void bzpopmin(Call call) {
        popOneOrWait(call, false);
    }

    final Command bzpopmax = writes("bzpopmax key [key ...] timeout:double", FAST, BLOCKING)
            .does("Removes and returns the member with the greatest score, or waits for one.")
            .since("5.0.0", "O(log(N)) where N is the number of members")
            .keyAccess(KeyAccess.TAKES)
            .by(this::bzpopmax);

    /// Like [#bzpopmin(Call)]. Journalled as ZPOPMAX.
    void bzpopmax(Call call) {
        popOneOrWait(call, true);
    }

    private static void popOneOrWait(Call call, boolean popsMax) {
        int lastKeyIndex = call.count() - 2;
        long timeoutMs = Timeout.parseSecondsToMs(call, lastKeyIndex + 1);
        for (int i = 1; i <= lastKeyIndex; i++) {
            if (tryPopOne(call, call.at(i), popsMax)) {
                return;
            }
        }
        call.awaitKeysOrReplyNil(new AwaitedKeys(
                1,
                lastKeyIndex,
                Type.SORTED_SET,
                timeoutMs,
                (retriedCall, key) -> tryPopOne(retriedCall, key, popsMax)));
    }

    private static boolean tryPopOne(Call call, Slice key, boolean popsMax) {
        var sortedSets = call.sortedSets();
        if (!sortedSets.openForWrite(key)) {
            return false;
        }
        SortedSetPopCommands.expectPopWorkAndReplySize(call, sortedSets, 1, popsMax);
        call.reply().array(3);
        call.reply().bulk(key);
        SortedSetPopCommands.popAndReply(call, sortedSets, 1, popsMax, false);
        var journalRecord = call.journalAs(2);
        journalRecord.bulk(popsMax ? JournalKeywords.ZPOPMAX : JournalKeywords.ZPOPMIN);
        journalRecord.bulk(key);
        return true;
    }

    final Command bzmpop = writes("bzmpop timeout:double numkeys key [key ...] MIN|MAX [COUNT count]", BLOCKING)
            .does("Removes and returns members of the first non-empty sorted set, or waits for one.")
            .since("7.0.0", "O(K)+O(M*log(N)) where K is the number of keys, N of members and M of those removed")
            .keyAccess(KeyAccess.TAKES)
            .by(this::bzmpop);

    /// Like ZMPOP; nil after the timeout in seconds, where 0 means none.
    void bzmpop(Call call) {
        var popOptions = PopOptions.parse(call, 2);
        long timeoutMs = Timeout.parseSecondsToMs(call, 1);
        int lastKeyIndex = popOptions.firstKeyIndex() + popOptions.keyCount() - 1;
        for (int i = popOptions.firstKeyIndex(); i <= lastKeyIndex; i++) {
            if (SortedSetPopCommands.tryPopAndReply(call, call.at(i), popOptions)) {
                return;
            }
        }
        call.awaitKeysOrReplyNil(new AwaitedKeys(
                popOptions.firstKeyIndex(),
                lastKeyIndex,
                Type.SORTED_SET,
                timeoutMs,
                (retriedCall, key) -> SortedSetPopCommands.tryPopAndReply(retriedCall, key, popOptions)));
    }
}
