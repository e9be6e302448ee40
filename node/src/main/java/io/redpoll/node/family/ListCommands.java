package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.COUNT_NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.INDEX_OUT_OF_RANGE;
import static io.redpoll.node.error.CommandException.NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.NO_SUCH_KEY;
import static io.redpoll.node.error.CommandException.NUMKEYS_NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.platform.bytes.Slice;

/// Lists: ordered values, with commands for both ends.
public final class ListCommands implements Family {
    private static final int ELEMENTS_COMPARED_PER_STEP = 5;

    /// How many elements can be skipped or removed in one step, if their chunks are skipped or removed as a whole.
    private static final int ELEMENTS_SKIPPED_PER_STEP = 100;

    @Override
    public Group group() {
        return Group.LIST;
    }

    final Command lpush = writes("lpush key element [element ...]", GROWS, FAST)
            .does("Adds elements at the front of a list.")
            .since("1.0.0", "O(1) for each element")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::lpush);

    /// Replies with the new length.
    void lpush(Call call) {
        openAndPush(call, true);
    }

    final Command rpush = writes("rpush key element [element ...]", GROWS, FAST)
            .does("Adds elements at the end of a list.")
            .since("1.0.0", "O(1) for each element")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::rpush);

    /// Like [#lpush(Call)].
    void rpush(Call call) {
        openAndPush(call, false);
    }

    private static void openAndPush(Call call, boolean atHead) {
        call.lists().openForWrite(call.at(1));
        pushToOpenedList(call, atHead);
    }

    private static void pushToOpenedList(Call call, boolean atHead) {
        var list = call.lists();
        for (int i = 2; i < call.count(); i++) {
            list.push(atHead, call.at(i));
        }
        list.finishChanges(atHead ? Event.LPUSH : Event.RPUSH);
        call.reply().integer(list.count());
    }

    final Command lpushx = writes("lpushx key element [element ...]", GROWS, FAST)
            .does("Adds elements at the front of a list, if it exists.")
            .since("2.2.0", "O(1) for each element")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::lpushx);

    /// Replies with the new length, 0 if there is no key.
    void lpushx(Call call) {
        pushIfListExists(call, true);
    }

    final Command rpushx = writes("rpushx key element [element ...]", GROWS, FAST)
            .does("Adds elements at the end of a list, if it exists.")
            .since("2.2.0", "O(1) for each element")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::rpushx);

    /// Like [#lpushx(Call)].
    void rpushx(Call call) {
        pushIfListExists(call, false);
    }

    private static void pushIfListExists(Call call, boolean atHead) {
        if (call.lists().openForWrite(call.at(1))) {
            pushToOpenedList(call, atHead);
        } else {
            call.reply().integer(0);
        }
    }

    final Command lpop = writes("lpop key [count]", FAST)
            .does("Removes and returns the first elements of a list.")
            .since("1.0.0", "O(N) where N is the number of elements taken")
            .keyAccess(KeyAccess.TAKES)
            .by(this::lpop);

    /// Replies with the element, nil if there is none; with a count, an array, nil if there is no key.
    void lpop(Call call) {
        pop(call, true);
    }

    final Command rpop = writes("rpop key [count]", FAST)
            .does("Removes and returns the last elements of a list.")
            .since("1.0.0", "O(N) where N is the number of elements taken")
            .keyAccess(KeyAccess.TAKES)
            .by(this::rpop);

    /// Like [#lpop(Call)].
    void rpop(Call call) {
        pop(call, false);
    }

    private static void pop(Call call, boolean atHead) {
        if (call.count() > 3) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        boolean hasCount = call.count() == 3;
        long count = 1;
        if (hasCount) {
            count = call.at(2).isLong() ? call.at(2).toLong() : -1;
            if (count < 0) {
                throw NOT_POSITIVE;
            }
        }
        if (!call.lists().openForWrite(call.at(1))) {
            if (hasCount) {
                call.reply().nilArray();
            } else {
                call.reply().nil();
            }
        } else if (hasCount) {
            popMany(call, atHead, count);
        } else {
            popOne(call, atHead);
        }
    }

    /// Removes an element of the opened list and replies with it.
    static void popOne(Call call, boolean atHead) {
        var list = call.lists();
        call.expectReplySize(list.peek(atHead).length(), 1);
        call.reply().bulk(list.peek(atHead));
        list.pop(atHead);
        list.finishChanges(atHead ? Event.LPOP : Event.RPOP);
    }

    /// Removes at most `countMax` elements of the opened list and replies with an array of them.
    static void popMany(Call call, boolean atHead, long countMax) {
        var list = call.lists();
        int count = (int) Math.min(countMax, list.count());
        call.expectWork(count);
        if (count > 0) {
            long replyBytes = 0;
            var elementsToPop = list.elementsFrom(atHead ? 0 : list.count() - count);
            int remainingCount = count;
            do {
                replyBytes += elementsToPop.elementName().length();
            } while (--remainingCount > 0 && elementsToPop.next());
            call.expectReplySize(replyBytes, count);
        }
        call.reply().array(count);
        for (int i = 0; i < count; i++) {
            call.reply().bulk(list.peek(atHead));
            list.pop(atHead);
        }
        list.finishChanges(atHead ? Event.LPOP : Event.RPOP);
    }

    final Command llen = reads("llen key", FAST)
            .does("Returns the number of elements of a list.")
            .since("1.0.0", "O(1)")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::llen);

    /// Replies with the number, 0 if there is no key.
    void llen(Call call) {
        call.lists().open(call.at(1));
        call.reply().integer(call.lists().count());
    }

    final Command lindex = reads("lindex key index")
            .does("Returns an element of a list by its index.")
            .since("1.0.0", "O(N) where N is the number of chunks to pass; O(1) at the ends")
            .by(this::lindex);

    /// Replies with the element, negative indexes counting from the tail; nil if there is none.
    void lindex(Call call) {
        var list = call.lists();
        if (!list.open(call.at(1))) {
            call.reply().nil();
            return;
        }
        long index = call.longAt(2);
        expectSeekWork(call, index);
        var element = list.get(index);
        if (element == null) {
            call.reply().nil();
        } else {
            call.expectBytesCopied(element.length());
            call.reply().bulk(element);
        }
    }

    /// Announces the work of finding an element from the nearer end.
    private static void expectSeekWork(Call call, long index) {
        long count = call.lists().count();
        long distanceFromHead = index < 0 ? index + count : index;
        call.expectWork(Math.min(distanceFromHead, count - distanceFromHead) / ELEMENTS_SKIPPED_PER_STEP);
    }

    final Command lset = writes("lset key index element", GROWS)
            .does("Replaces an element of a list by its index.")
            .since("1.0.0", "O(N) where N is the number of chunks to pass; O(1) at the ends")
            .by(this::lset);

    /// Replies with OK; an error if there is no such element.
    void lset(Call call) {
        var list = call.lists();
        if (!list.openForWrite(call.at(1))) {
            throw NO_SUCH_KEY;
        }
        long index = call.longAt(2);
        if (call.isReplicatedOrReplayed() && (index >= list.count() || index < -list.count())) {
            // Redis cuts the index to 32 bits, but sends it to its replicas and its file unchanged.
            index = (int) call.longAt(2);
        }
        expectSeekWork(call, index);
        if (!list.set(index, call.at(3))) {
            throw INDEX_OUT_OF_RANGE;
        }
        list.finishChanges(Event.LSET);
        call.reply().ok();
    }

    final Command linsert = writes("linsert key <BEFORE|AFTER> pivot:string element", GROWS)
            .does("Inserts an element before or after another element of a list.")
            .since("2.2.0", "O(N) where N is the number of elements before the other")
            .keyAccess(KeyAccess.INSERTS)
            .by(this::linsert);

    /// Replies with the new length, 0 if there is no key, -1 if the pivot is not in the list.
    void linsert(Call call) {
        boolean insertsAfter = call.at(2).is("AFTER");
        if (!insertsAfter && !call.at(2).is("BEFORE")) {
            throw SYNTAX;
        }
        var list = call.lists();
        if (!list.openForWrite(call.at(1))) {
            call.reply().integer(0);
            return;
        }
        call.expectWork(list.count() / ELEMENTS_COMPARED_PER_STEP);
        if (!list.insert(insertsAfter, call.at(3), call.at(4))) {
            call.reply().integer(-1);
        } else {
            list.finishChanges(Event.LINSERT);
            call.reply().integer(list.count());
        }
    }

    final Command lrem = writes("lrem key count element")
            .does("Removes the elements of a list that are equal to a value.")
            .since("1.0.0", "O(N) where N is the number of elements of the list")
            .keyAccess(KeyAccess.DELETES)
            .by(this::lrem);

    /// Replies with how many elements were removed. A positive `count` removes at most that many from the head, a
    /// negative `count` from the tail, and 0 removes all matches.
    void lrem(Call call) {
        long count = call.longAt(2);
        if (count == Long.MIN_VALUE && !call.cannotBeRefused()) { // Redis 7.0 accepts it
            throw CommandException.COUNT_OUT_OF_RANGE;
        }
        var list = call.lists();
        list.openForWrite(call.at(1));
        call.expectWork(list.count() / ELEMENTS_COMPARED_PER_STEP);
        long removedCount = list.remove(count >= 0, count == 0 ? Long.MAX_VALUE : saturatedAbs(count), call.at(3));
        list.finishChanges(Event.LREM);
        call.reply().integer(removedCount);
    }

    private static long saturatedAbs(long number) {
        return number == Long.MIN_VALUE ? Long.MAX_VALUE : Math.abs(number);
    }

    final Command lrange = reads("lrange key start stop")
            .does("Returns a range of elements of a list.")
            .since("1.0.0", "O(S+N) where S is the number of chunks to pass and N that of elements returned")
            .by(this::lrange);

    /// Replies with the elements from `start` to `stop`, both included, negative ones counting from the tail.
    void lrange(Call call) {
        long start = call.longAt(2);
        long stop = call.longAt(3);
        var list = call.lists();
        list.open(call.at(1));
        long count = list.count();
        long firstIndex = normalizeStart(start, count);
        long lastIndex = normalizeStop(stop, count);
        if (firstIndex > lastIndex) {
            call.reply().array(0);
            return;
        }
        long remainingCount = lastIndex - firstIndex + 1;
        call.expectWork(remainingCount + Math.min(firstIndex, count - firstIndex) / ELEMENTS_SKIPPED_PER_STEP);
        call.reply().array((int) remainingCount);
        var elements = list.elementsFrom(firstIndex);
        do {
            call.reply().bulk(elements.elementName());
        } while (--remainingCount > 0 && elements.next());
    }

    private static long normalizeStart(long index, long count) {
        return Math.max(0, index < 0 ? index + count : index);
    }

    private static long normalizeStop(long index, long count) {
        return Math.min(count - 1, index < 0 ? index + count : index);
    }

    final Command ltrim = writes("ltrim key start stop")
            .does("Removes all elements of a list outside a range of indexes.")
            .since("1.0.0", "O(N) where N is the number of chunks removed")
            .keyAccess(KeyAccess.DELETES)
            .by(this::ltrim);

    /// Replies with OK.
    void ltrim(Call call) {
        long start = call.longAt(2);
        long stop = call.longAt(3);
        var list = call.lists();
        if (list.openForWrite(call.at(1))) {
            long firstIndex = normalizeStart(start, list.count());
            long lastIndex = normalizeStop(stop, list.count());
            call.expectWork((list.count() - Math.max(0, lastIndex - firstIndex)) / ELEMENTS_SKIPPED_PER_STEP);
            list.trim(firstIndex, lastIndex);
            list.finishChanges(Event.LTRIM);
        }
        call.reply().ok();
    }

    final Command lpos = reads("lpos key element [RANK rank:integer] [COUNT num-matches:integer] [MAXLEN len:integer]")
            .does("Returns the indexes of elements that are equal to a value.")
            .since("6.0.6", "O(N) where N is the number of elements to compare")
            .by(this::lpos);

    /// Replies with the index of the first match, or of the match with the given rank; a negative rank counts from
    /// the tail. Nil if there is no match. With COUNT, replies with an array of up to that many indexes; COUNT 0
    /// means all.
    void lpos(Call call) {
        long rank = 1;
        long count = -1;
        long comparisonsMax = 0;
        for (var options = call.optionsFrom(3); options.next(); ) {
            if (options.is("RANK")) {
                rank = options.nextLong();
                if (rank == 0) {
                    throw CommandException.RANK_IS_ZERO;
                }
                if (rank == Long.MIN_VALUE) {
                    throw CommandException.COUNT_OUT_OF_RANGE;
                }
            } else if (options.is("COUNT")) {
                count = options.nextNonNegativeLong(CommandException.COUNT_IS_NEGATIVE);
            } else if (options.is("MAXLEN")) {
                comparisonsMax = options.nextNonNegativeLong(CommandException.MAXLEN_IS_NEGATIVE);
            } else {
                throw SYNTAX;
            }
        }
        var matches = new Matches(call, Math.abs(rank) - 1, count < 0 ? 1 : count);
        int replyStartIndex = call.reply().size();
        call.lists().open(call.at(1));
        call.expectWork(call.lists().count() / ELEMENTS_COMPARED_PER_STEP);
        call.lists()
                .visitMatchingIndexes(
                        call.at(2), rank > 0, comparisonsMax == 0 ? Long.MAX_VALUE : comparisonsMax, matches::onMatch);
        if (count >= 0) {
            call.reply().insertArrayHeader(replyStartIndex, matches.repliedCount);
        } else if (matches.repliedCount == 0) {
            call.reply().nil();
        }
    }

    /// Replies with the indexes of matching elements, after skipping some of them.
    private static final class Matches {
        private final Call call;
        private final long countMax;
        private long matchesToSkip;
        private int repliedCount;

        /// @param countMax 0 for all
        Matches(Call call, long matchesToSkip, long countMax) {
            this.call = call;
            this.matchesToSkip = matchesToSkip;
            this.countMax = countMax;
        }

        boolean onMatch(long index) {
            if (matchesToSkip > 0) {
                matchesToSkip--;
                return true;
            }
            call.reply().integer(index);
            repliedCount++;
            return repliedCount != countMax;
        }
    }

    final Command lmove = writes("lmove source:key destination:key <LEFT|RIGHT> <LEFT|RIGHT>", GROWS)
            .does("Moves an element from one list to another.")
            .since("6.2.0", "O(1)")
            .keyAccess(KeyAccess.TAKES, KeyAccess.INSERTS)
            .by(this::lmove);

    /// Replies with the element, nil if the source is missing.
    void lmove(Call call) {
        boolean fromHead = parseIsLeft(call.at(3));
        boolean toHead = parseIsLeft(call.at(4));
        if (!tryMoveElement(call, call.at(1), call.at(2), fromHead, toHead)) {
            call.reply().nil();
        }
    }

    final Command rpoplpush = writes("rpoplpush source:key destination:key", GROWS)
            .does("Moves the last element of a list to the front of another.")
            .since("1.2.0", "O(1)")
            .keyAccess(KeyAccess.TAKES, KeyAccess.INSERTS)
            .by(this::rpoplpush);

    /// Like LMOVE with RIGHT and LEFT.
    void rpoplpush(Call call) {
        if (!tryMoveElement(call, call.at(1), call.at(2), false, true)) {
            call.reply().nil();
        }
    }

    /// Parses LEFT or RIGHT; returns true for LEFT, which is the head.
    ///
    /// @throws CommandException if the word is neither
    static boolean parseIsLeft(Slice word) {
        if (!word.is("LEFT") && !word.is("RIGHT")) {
            throw SYNTAX;
        }
        return word.is("LEFT");
    }

    /// Moves an element and replies with it; returns false, without a reply, if there is none.
    static boolean tryMoveElement(Call call, Slice sourceKey, Slice destinationKey, boolean fromHead, boolean toHead) {
        var list = call.lists();
        if (!list.openForWrite(sourceKey)) {
            return false;
        }
        call.expectReplySize(list.peek(fromHead).length(), 1);
        list.moveElement(sourceKey, fromHead, destinationKey, toHead, call.reply()::bulk);
        return true;
    }

    final Command lmpop = writes("lmpop numkeys key [key ...] <LEFT|RIGHT> [COUNT count]")
            .does("Removes and returns elements of the first non-empty list.")
            .since("7.0.0", "O(N+M) where N is the number of keys and M the number of returned elements")
            .keyAccess(KeyAccess.TAKES)
            .by(this::lmpop);

    /// Replies with the key and an array of elements; nil if no key has any. Journalled as LPOP or RPOP.
    void lmpop(Call call) {
        var popRequest = ManyPop.parse(call, 1);
        for (int i = popRequest.firstKeyIndex(); i <= popRequest.lastKeyIndex(); i++) {
            if (popRequest.tryPopAndReply(call, call.at(i))) {
                return;
            }
        }
        call.reply().nilArray();
    }

    /// The arguments of LMPOP and BLMPOP.
    record ManyPop(int firstKeyIndex, int lastKeyIndex, boolean atHead, long count) {
        /// @param numkeysIndex position of `numkeys`
        static ManyPop parse(Call call, int numkeysIndex) {
            long keyCount =
                    call.at(numkeysIndex).isLong() ? call.at(numkeysIndex).toLong() : 0;
            if (keyCount <= 0) {
                throw NUMKEYS_NOT_POSITIVE;
            }
            if (keyCount >= call.count() - numkeysIndex - 1) {
                throw SYNTAX;
            }
            int directionIndex = numkeysIndex + (int) keyCount + 1;
            boolean atHead = parseIsLeft(call.at(directionIndex));
            long count = 0;
            for (var options = call.optionsFrom(directionIndex + 1); options.next(); ) {
                if (!options.is("COUNT") || count != 0 || !options.hasArgumentsLeft(1)) {
                    throw SYNTAX;
                }
                var value = options.value();
                count = value.isLong() ? value.toLong() : 0;
                if (count <= 0) {
                    throw COUNT_NOT_POSITIVE;
                }
            }
            return new ManyPop(numkeysIndex + 1, directionIndex - 1, atHead, Math.max(1, count));
        }

        /// Removes elements from a key and replies with them; returns false, without a reply, if there are none.
        boolean tryPopAndReply(Call call, Slice key) {
            if (!call.lists().openForWrite(key)) {
                return false;
            }
            long popCount = Math.min(count, call.lists().count());
            call.expectWork(popCount);
            var journalRecord = call.journalAs(3);
            journalRecord.bulk(atHead ? "LPOP" : "RPOP");
            journalRecord.bulk(key);
            journalRecord.bulk(popCount);
            call.reply().array(2);
            call.reply().bulk(key);
            popMany(call, atHead, popCount);
            return true;
        }
    }
}
