package io.redpoll.node.family;

import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.BLOCKING;
import static io.redpoll.node.command.Flag.GROWS;

import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.AwaitedKeys.Retry;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.family.ListCommands.ManyPop;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;

/// Lists as queues: commands that remove an element, or wait for one.
public final class BlockingListCommands implements Family {
    @Override
    public Group group() {
        return Group.LIST;
    }

    final Command blpop = writes("blpop key [key ...] timeout:double", BLOCKING)
            .does("Takes the first element of the first list that has any, or waits for one.")
            .since("2.0.0", "O(N) where N is the number of keys")
            .keyAccess(KeyAccess.TAKES)
            .by(this::blpop);

    /// Replies with the key and the element; nil after the timeout in seconds, where 0 means none. Journalled as LPOP.
    void blpop(Call call) {
        popOrWait(call, (retried, key) -> tryPop(retried, key, true));
    }

    final Command brpop = writes("brpop key [key ...] timeout:double", BLOCKING)
            .does("Takes the last element of the first list that has any, or waits for one.")
            .since("2.0.0", "O(N) where N is the number of keys")
            .keyAccess(KeyAccess.TAKES)
            .by(this::brpop);

    /// Like [#blpop(Call)]. Journalled as RPOP.
    void brpop(Call call) {
        popOrWait(call, (retried, key) -> tryPop(retried, key, false));
    }

    private static void popOrWait(Call call, Retry popAttempt) {
        int lastKeyIndex = call.count() - 2;
        long timeoutMs = Timeout.parseSecondsToMs(call, lastKeyIndex + 1);
        for (int i = 1; i <= lastKeyIndex; i++) {
            if (popAttempt.tryServe(call, call.at(i))) {
                return;
            }
        }
        call.awaitKeysOrReplyNil(new AwaitedKeys(1, lastKeyIndex, Type.LIST, timeoutMs, popAttempt));
    }

    private static boolean tryPop(Call call, Slice key, boolean atHead) {
        if (!call.lists().openForWrite(key)) {
            return false;
        }
        var journalRecord = call.journalAs(2);
        journalRecord.bulk(atHead ? "LPOP" : "RPOP");
        journalRecord.bulk(key);
        call.reply().array(2);
        call.reply().bulk(key);
        ListCommands.popOne(call, atHead);
        return true;
    }

    final Command blmpop = writes("blmpop timeout:double numkeys key [key ...] <LEFT|RIGHT> [COUNT count]", BLOCKING)
            .does("Removes and returns elements of the first non-empty list, or waits for one.")
            .since("7.0.0", "O(N+M) where N is the number of keys and M the number of returned elements")
            .keyAccess(KeyAccess.TAKES)
            .by(this::blmpop);

    /// Replies with the key and an array of elements; nil after the timeout. Journalled as LPOP or RPOP.
    void blmpop(Call call) {
        var popRequest = ManyPop.parse(call, 2);
        long timeoutMs = Timeout.parseSecondsToMs(call, 1);
        for (int i = popRequest.firstKeyIndex(); i <= popRequest.lastKeyIndex(); i++) {
            if (popRequest.tryPopAndReply(call, call.at(i))) {
                return;
            }
        }
        call.awaitKeysOrReplyNil(new AwaitedKeys(
                popRequest.firstKeyIndex(),
                popRequest.lastKeyIndex(),
                Type.LIST,
                timeoutMs,
                popRequest::tryPopAndReply));
    }

    final Command blmove = writes(
                    "blmove source:key destination:key <LEFT|RIGHT> <LEFT|RIGHT> timeout:double", GROWS, BLOCKING)
            .does("Moves an element from an end of a list to an end of another, or waits for one.")
            .since("6.2.0", "O(1)")
            .keyAccess(KeyAccess.TAKES, KeyAccess.INSERTS)
            .by(this::blmove);

    /// Replies with the element; nil after the timeout. Journalled as LMOVE.
    void blmove(Call call) {
        boolean fromHead = ListCommands.parseIsLeft(call.at(3));
        boolean toHead = ListCommands.parseIsLeft(call.at(4));
        moveOrWait(call, Timeout.parseSecondsToMs(call, 5), fromHead, toHead);
    }

    final Command brpoplpush = writes("brpoplpush source:key destination:key timeout:double", GROWS, BLOCKING)
            .does("Moves the last element of a list before the first of another, or waits for one.")
            .since("2.2.0", "O(1)")
            .keyAccess(KeyAccess.TAKES, KeyAccess.INSERTS)
            .by(this::brpoplpush);

    /// Like BLMOVE with RIGHT and LEFT.
    void brpoplpush(Call call) {
        moveOrWait(call, Timeout.parseSecondsToMs(call, 3), false, true);
    }

    private static void moveOrWait(Call call, long timeoutMs, boolean fromHead, boolean toHead) {
        Retry moveAttempt = (retried, sourceKey) -> tryMoveElement(retried, sourceKey, retried.at(2), fromHead, toHead);
        if (moveAttempt.tryServe(call, call.at(1))) {
            return;
        }
        if (call.mayAwaitKeys()) {
            call.control().blockOnKeys(call, new AwaitedKeys(1, 1, Type.LIST, timeoutMs, moveAttempt));
        } else {
            // As in Redis, this is a plain nil, unlike the nil array after a timeout (t_list.c, blmoveGenericCommand).
            call.reply().nil();
        }
    }

    private static boolean tryMoveElement(
            Call call, Slice sourceKey, Slice destinationKey, boolean fromHead, boolean toHead) {
        if (!ListCommands.tryMoveElement(call, sourceKey, destinationKey, fromHead, toHead)) {
            return false;
        }
        var journalRecord = call.journalAs(5);
        journalRecord.bulk("LMOVE");
        journalRecord.bulk(sourceKey);
        journalRecord.bulk(destinationKey);
        journalRecord.bulk(fromHead ? "LEFT" : "RIGHT");
        journalRecord.bulk(toHead ? "LEFT" : "RIGHT");
        return true;
    }
}
