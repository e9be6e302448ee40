package io.redpoll.node.family;

import static io.redpoll.node.command.Category.DANGEROUS;
import static io.redpoll.node.command.Category.SET;
import static io.redpoll.node.command.Category.SORTEDSET;
import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Authorization;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// SORT: the sorted elements of a list, set or sorted set, or the values of keys whose names contain these elements.
///
/// Such keys may be in any slot, so all slots are locked. In cluster mode they must be in the slot of the key.
public final class SortCommands implements Family {
    private static final int STEPS_PER_ELEMENT = 8;

    private static final String OPTIONS_SYNTAX =
            " key [BY by-pattern:key] [LIMIT <offset count>] [GET pattern [GET pattern ...]] [ASC|DESC] [ALPHA]";

    private final BooleanSupplier isClusterEnabled;

    public SortCommands(BooleanSupplier isClusterEnabled) {
        this.isClusterEnabled = isClusterEnabled;
    }

    /// The arguments of a call.
    private static final class SortOptions {
        @Nullable
        SortPattern byPattern;

        final List<SortPattern> getPatterns = new ArrayList<>();
        long limitOffset;
        long limitCount = -1;
        boolean isDescending;
        boolean isAlpha;

        @Nullable
        Slice destinationKey;

        /// The first row to return, once the number of rows is known.
        int startRow;

        int endRow;

        /// Whether the rows are returned in reverse order.
        boolean isReversed;

        void clampLimit(int rowCount) {
            startRow = Math.clamp(limitOffset, 0, rowCount);
            endRow = limitCount < 0 ? rowCount : (int) Math.min(rowCount, startRow + Math.min(limitCount, rowCount));
        }

        int resultValueCount() {
            long valueCount = (long) (endRow - startRow) * Math.max(1, getPatterns.size());
            if (valueCount > Integer.MAX_VALUE) {
                throw CommandException.REPLY_TOO_LONG;
            }
            return (int) valueCount;
        }

        /// Whether the elements keep the order in which they are stored.
        boolean keepsStoredOrder() {
            return byPattern != null && !byPattern.hasStar();
        }
    }

    @Override
    public Group group() {
        return Group.LIST;
    }

    final Command sort = writes("sort" + OPTIONS_SYNTAX + " [STORE destination:key]", GROWS)
            .does("Sorts the elements of a list, set or sorted set.")
            .since("1.0.0", "O(N+M*log(M)) where N is the number of elements and M of those returned")
            .keyAccess(KeyAccess.READS, KeyAccess.READS, KeyAccess.REPLACES)
            .keysFoundBy(SortCommands::findSortKeys)
            .extraCategories(SET, SORTEDSET, DANGEROUS)
            .usesUndeclaredKeys()
            .documentedIn(Group.GENERIC)
            .by(this::sort);

    /// Replies with an array; with STORE, the number of elements stored, journalled as DEL and RPUSH.
    void sort(Call call) {
        var sortOptions = parseOptions(call, true);
        try (var rows = loadSortedRows(call, sortOptions)) {
            if (sortOptions.destinationKey == null) {
                replyResult(call, sortOptions, rows);
            } else {
                storeResult(call, sortOptions, rows, sortOptions.destinationKey);
            }
        }
    }

    final Command sortRo = reads("sort_ro" + OPTIONS_SYNTAX)
            .does("Sorts the elements of a list, set or sorted set. Cannot store the result.")
            .since("7.0.0", "O(N+M*log(M)) where N is the number of elements and M of those returned")
            .keysFoundBy(SortCommands::findSortRoKey)
            .extraCategories(SET, SORTEDSET, DANGEROUS)
            .usesUndeclaredKeys()
            .documentedIn(Group.GENERIC)
            .by(this::sortRo);

    /// Replies with an array.
    void sortRo(Call call) {
        var sortOptions = parseOptions(call, false);
        try (var rows = loadSortedRows(call, sortOptions)) {
            replyResult(call, sortOptions, rows);
        }
    }

    /// Finds the keys of SORT: the source, and the key after the last STORE.
    private static boolean findSortKeys(Arguments call, KeyPositions keyPositions) {
        keyPositions.add(1, KeyAccess.READS);
        int destinationKeyIndex = 0;
        for (int i = 2; i < call.count(); i++) {
            var word = call.at(i);
            if (word.is("LIMIT")) {
                i += 2;
            } else if (word.is("GET") || word.is("BY")) {
                i++;
            } else if (word.is("STORE") && i + 1 < call.count()) {
                destinationKeyIndex = ++i;
            }
        }
        if (destinationKeyIndex > 0) {
            keyPositions.add(destinationKeyIndex, KeyAccess.REPLACES);
        }
        return true;
    }

    /// SORT_RO has no option STORE: what follows the word is not a key, and the command replies with an error.
    private static boolean findSortRoKey(Arguments call, KeyPositions keyPositions) {
        keyPositions.add(1, KeyAccess.READS);
        return true;
    }

    private SortOptions parseOptions(Call call, boolean mayStore) {
        call.requireArgumentsFitHeap(2);
        var sortOptions = new SortOptions();
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("ASC")) {
                sortOptions.isDescending = false;
            } else if (options.is("DESC")) {
                sortOptions.isDescending = true;
            } else if (options.is("ALPHA")) {
                sortOptions.isAlpha = true;
            } else if (options.is("LIMIT") && options.hasArgumentsLeft(2)) {
                sortOptions.limitOffset = options.nextLong();
                sortOptions.limitCount = options.nextLong();
            } else if (mayStore && options.is("STORE") && options.hasArgumentsLeft(1)) {
                sortOptions.destinationKey = options.value();
            } else if (options.is("BY") && options.hasArgumentsLeft(1)) {
                sortOptions.byPattern = new SortPattern(options.value());
                requireSameSlot(call, sortOptions.byPattern, "BY");
                if (sortOptions.byPattern.hasStar()) {
                    requireReadAccessToAllKeys(call, "BY");
                }
            } else if (options.is("GET") && options.hasArgumentsLeft(1)) {
                var getPattern = new SortPattern(options.value());
                requireSameSlot(call, getPattern, "GET");
                requireReadAccessToAllKeys(call, "GET");
                sortOptions.getPatterns.add(getPattern);
            } else {
                throw SYNTAX;
            }
        }
        return sortOptions;
    }

    private void requireSameSlot(Call call, SortPattern pattern, String option) {
        if (isClusterEnabled.getAsBoolean()
                && !pattern.alwaysHashesToSlot(call.at(1).slot())) {
            throw CommandException.error(
                    option + " option of SORT denied in Cluster mode when keys formed by the pattern"
                            + " may be in different slots.");
        }
    }

    /// Refuses options that read other keys, unless the user may read every key: these keys are not known before the
    /// elements are read.
    private static void requireReadAccessToAllKeys(Call call, String option) {
        if (!Authorization.mayReadEveryKey(call)) {
            throw CommandException.error(option + " option of SORT denied due to insufficient ACL permissions.");
        }
    }

    /// Sorts the elements, and sets in `sortOptions` which rows are within the limit.
    private static SortRows loadSortedRows(Call call, SortOptions sortOptions) {
        var key = call.at(1);
        int type = call.keys().type(key);
        if (type != Type.NONE && type != Type.LIST && type != Type.SET && type != Type.SORTED_SET) {
            throw CommandException.WRONG_TYPE;
        }
        // As in Redis, a set is sorted anyway if the result is stored or goes to a script: a set has no order to keep,
        // and such results must be the same on all nodes (sort.c).
        boolean mustSort = sortOptions.keepsStoredOrder()
                && type == Type.SET
                && (sortOptions.destinationKey != null || call.session().isScriptSession());
        boolean keepsStoredOrder = sortOptions.keepsStoredOrder() && !mustSort;
        var rows = new SortRows(
                sortOptions.isAlpha || mustSort, sortOptions.isDescending, call.memory()::requireRoomForBuffer);
        boolean hasSucceeded = false;
        try {
            if (type != Type.NONE) {
                loadElements(call, key, sortOptions.getPatterns.size(), rows);
            }
            if (!keepsStoredOrder) {
                assignSortKeys(call, rows, mustSort ? null : sortOptions.byPattern, sortOptions.isAlpha || mustSort);
                rows.sort();
            }
            sortOptions.isReversed = keepsStoredOrder && sortOptions.isDescending && type != Type.SET;
            sortOptions.clampLimit(rows.rowCount());
            hasSucceeded = true;
            return rows;
        } finally {
            if (!hasSucceeded) {
                rows.close();
            }
        }
    }

    private static void loadElements(Call call, Slice key, int getPatternCount, SortRows rows) {
        var elements = call.keys().elements(key);
        if (elements == null) {
            return;
        }
        call.expectWork((long) (STEPS_PER_ELEMENT + getPatternCount) * elements.count());
        long patternBytes = call.argumentBytesFrom(2);
        long totalBytes = 0;
        while (elements.next()) {
            totalBytes += (1L + getPatternCount) * elements.elementName().length()
                    + patternBytes; // each pattern makes a key of it
            call.expectBytesCopied(totalBytes);
            rows.add(elements.elementName());
        }
    }

    /// Sets the value by which each row is sorted.
    private static void assignSortKeys(Call call, SortRows rows, @Nullable SortPattern byPattern, boolean isAlpha) {
        if (isAlpha && byPattern == null) {
            return; // sorted by the elements themselves
        }
        long totalBytes = 0;
        for (int i = 0; i < rows.rowCount(); i++) {
            var text = byPattern == null ? rows.element(i) : byPattern.valueFor(call, rows, i);
            totalBytes += text == null ? 0 : text.length();
            call.expectBytesCopied(totalBytes);
            if (isAlpha) {
                rows.setSortText(i, text);
            } else {
                rows.setSortScore(i, text == null ? 0 : parseScore(text));
            }
        }
    }

    private static double parseScore(Slice text) {
        double score = Doubles.parse(text.address(), text.length());
        if (Double.isNaN(score)) {
            throw CommandException.SORT_SCORE_NOT_A_NUMBER;
        }
        return score;
    }

    /// Passes on the requested values, in order; null for a missing one.
    private static void forEachResultValue(
            Call call, SortOptions sortOptions, SortRows rows, Consumer<@Nullable Slice> consumer) {
        for (int i = sortOptions.startRow; i < sortOptions.endRow; i++) {
            int index = sortOptions.isReversed ? rows.rowCount() - 1 - i : i;
            if (sortOptions.getPatterns.isEmpty()) {
                consumer.accept(rows.element(index));
            }
            for (var getPattern : sortOptions.getPatterns) {
                consumer.accept(getPattern.valueFor(call, rows, index));
            }
        }
    }

    private static void replyResult(Call call, SortOptions sortOptions, SortRows rows) {
        long[] totalBytes = {0};
        forEachResultValue(call, sortOptions, rows, value -> totalBytes[0] += value == null ? 0 : value.length());
        call.expectReplySize(totalBytes[0], sortOptions.resultValueCount());
        var reply = call.reply();
        reply.array(sortOptions.resultValueCount());
        forEachResultValue(call, sortOptions, rows, value -> {
            if (value == null) {
                reply.nil();
            } else {
                reply.bulk(value);
            }
        });
    }

    /// Stores the result as a list. The values are copied before the target key is replaced, because they may come from
    /// that key.
    private static void storeResult(Call call, SortOptions sortOptions, SortRows rows, Slice destinationKey) {
        try (var values = new SortRows(true, false, call.memory()::requireRoomForBuffer)) {
            var emptyValue = new Slice();
            forEachResultValue(call, sortOptions, rows, value -> {
                values.add(value == null ? emptyValue : value);
                call.expectBytesCopied(values.elementBytes());
            });
            call.reply().integer(values.rowCount());
            journalStoredResult(call, values, destinationKey);
            call.memory().reserveOffHeap(values.elementBytes()); // for the list
            if (values.rowCount() == 0) {
                call.keys().delete(destinationKey);
                return;
            }
            call.keys().deleteForOverwrite(destinationKey, Type.LIST);
            var list = call.lists();
            list.openForWrite(destinationKey);
            for (int i = 0; i < values.rowCount(); i++) {
                list.push(false, values.element(i));
            }
            list.finishChanges(Event.SORTSTORE);
        }
    }

    /// Journals the result as DEL and RPUSH. Called before anything is changed, because the values may be too long for
    /// a record.
    private static void journalStoredResult(Call call, SortRows values, Slice destinationKey) {
        call.journalAs(2).bulk(JournalKeywords.DEL);
        call.journalRecord().bulk(destinationKey);
        var rpushRecords = new JournalledElements(call, JournalKeywords.RPUSH, destinationKey, values.rowCount(), 1);
        for (int i = 0; i < values.rowCount(); i++) {
            rpushRecords.beginElement(values.element(i)).bulk(values.element(i));
        }
    }
}
