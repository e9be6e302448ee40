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
        popOne(call, false);
    }

    final Command bzpopmax = writes("bzpopmax key [key ...] timeout:double", FAST, BLOCKING)
            .does("Removes and returns the member with the greatest score, or waits for one.")
            .since("5.0.0", "O(log(N)) where N is the number of members")
            .keyAccess(KeyAccess.TAKES)
            .by(this::bzpopmax);

    /// Like [#bzpopmin(Call)]. Journalled as ZPOPMAX.
    void bzpopmax(Call call) {
        popOne(call, true);
    }

    private static void popOne(Call call, boolean max) {
        int lastKey = call.count() - 2;
        long timeoutMs = Timeout.secondsAt(call, lastKey + 1);
        for (int i = 1; i <= lastKey; i++) {
            if (popOneFrom(call, call.at(i), max)) {
                return;
            }
        }
        call.awaitOrNil(
                new AwaitedKeys(1, lastKey, Type.SORTED_SET, timeoutMs, (later, key) -> popOneFrom(later, key, max)));
    }

    private static boolean popOneFrom(Call call, Slice key, boolean max) {
        var set = call.sortedSets();
        if (!set.openForWrite(key)) {
            return false;
        }
        SortedSetPopCommands.expectPopping(call, set, 1, max);
        call.reply().array(3);
        call.reply().bulk(key);
        SortedSetPopCommands.pop(call, set, 1, max, false);
        var record = call.journalAs(2);
        record.bulk(max ? JournalKeywords.ZPOPMAX : JournalKeywords.ZPOPMIN);
        record.bulk(key);
        return true;
    }

    final Command bzmpop = writes("bzmpop timeout:double numkeys key [key ...] MIN|MAX [COUNT count]", BLOCKING)
            .does("Removes and returns members of the first non-empty sorted set, or waits for one.")
            .since("7.0.0", "O(K)+O(M*log(N)) where K is the number of keys, N of members and M of those removed")
            .keyAccess(KeyAccess.TAKES)
            .by(this::bzmpop);

    /// Like ZMPOP; nil after the timeout in seconds, where 0 means none.
    void bzmpop(Call call) {
        var wanted = PopOptions.read(call, 2);
        long timeoutMs = Timeout.secondsAt(call, 1);
        int lastKey = wanted.firstKey() + wanted.keys() - 1;
        for (int i = wanted.firstKey(); i <= lastKey; i++) {
            if (SortedSetPopCommands.popFrom(call, call.at(i), wanted)) {
                return;
            }
        }
        call.awaitOrNil(new AwaitedKeys(
                wanted.firstKey(),
                lastKey,
                Type.SORTED_SET,
                timeoutMs,
                (later, key) -> SortedSetPopCommands.popFrom(later, key, wanted)));
    }
}
