package io.redpoll.node.journal;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The epoch table: the journal offset at which each epoch began, in ascending order. Immutable.
///
/// Two journals that share an entry have the same bytes up to its offset, because an epoch has one master and a
/// master continues the journal that it has. The coordinator's id distinguishes epochs with the same number that
/// were begun independently (two standalone nodes each begin with epoch 1).
///
/// An epoch may be in the table twice, with different coordinators. This happens if its master restarted without
/// being replaced. The master then continued from the data on its disk, which may be less than it had already
/// sent.
public final class EpochTable {
    public static final EpochTable EMPTY = new EpochTable(List.of());

    /// The maximum number of epochs in the table. The records of older epochs are not kept, so no replica can ask
    /// for them.
    public static final int EPOCHS_MAX = 512;

    /// The limit for an epoch or an offset from a peer. The files allow 18 digits, so it leaves room to count on.
    public static final long EPOCH_OR_OFFSET_MAX = 1L << 59;

    static final int COORDINATOR_NAME_BYTES_MAX = 128;

    /// An epoch's beginning.
    ///
    /// @param offset position of the first byte that belongs to it
    /// @param coordinator the creator of the epoch: a sentinel's id, or the node's own if its configuration made it
    ///     the master
    public record Start(long epoch, long offset, String coordinator) {}

    private final List<Start> epochStarts;

    private EpochTable(List<Start> epochStarts) {
        this.epochStarts = epochStarts;
    }

    /// Creates a table from the starts of its epochs.
    ///
    /// @throws IllegalArgumentException if epochs or offsets do not ascend
    public static EpochTable of(List<Start> starts) {
        var table = EMPTY;
        for (var start : starts) {
            table = table.withEpoch(start.epoch(), start.offset(), start.coordinator());
        }
        return table;
    }

    /// Whether an epoch from a peer can be written to the files and read again.
    public static boolean isStorable(long epoch, String coordinator) {
        return epoch > 0
                && epoch <= EPOCH_OR_OFFSET_MAX
                && coordinator.getBytes(StandardCharsets.UTF_8).length <= COORDINATOR_NAME_BYTES_MAX
                && coordinator.indexOf('\n') < 0
                && coordinator.indexOf('\uFFFD') < 0; // it replaces malformed bytes, which changes the length
    }

    /// This table with one more epoch, newer than all.
    public EpochTable withEpoch(long epoch, long offset, String coordinator) {
        var last = last();
        if (epoch <= 0
                || offset < 0
                || (last != null && (!canAppendEpoch(epoch, coordinator) || offset < last.offset()))) {
            throw new IllegalArgumentException(
                    "epoch %d at %d does not follow %s".formatted(epoch, offset, last == null ? "nothing" : last));
        }
        var extendedStarts = new ArrayList<>(epochStarts);
        extendedStarts.add(new Start(epoch, offset, coordinator));
        return new EpochTable(List.copyOf(
                extendedStarts.size() <= EPOCHS_MAX
                        ? extendedStarts
                        : extendedStarts.subList(extendedStarts.size() - EPOCHS_MAX, extendedStarts.size())));
    }

    /// Whether an epoch may begin after the last one: it is newer, or has the same number but another coordinator.
    public boolean canAppendEpoch(long epoch, String coordinator) {
        var last = last();
        return last == null
                || epoch > last.epoch()
                || (epoch == last.epoch() && !coordinator.equals(last.coordinator()));
    }

    /// This table as it was when the journal ended at `end`: without the epochs that begin there or later.
    public EpochTable truncatedAt(long end) {
        return new EpochTable(
                epochStarts.stream().filter(start -> start.offset() < end).toList());
    }

    public List<Start> epochStarts() {
        return epochStarts;
    }

    public @Nullable Start last() {
        return epochStarts.isEmpty() ? null : epochStarts.getLast();
    }

    /// The newest epoch; 0 if there is none.
    public long epoch() {
        return epochStarts.isEmpty() ? 0 : epochStarts.getLast().epoch();
    }

    /// The epoch of the byte at `journalPosition`; 0 if it is older than the table.
    public long epochAt(long journalPosition) {
        long epoch = 0;
        for (var start : epochStarts) {
            if (start.offset() <= journalPosition) {
                epoch = start.epoch();
            }
        }
        return epoch;
    }

    /// The position up to which two journals have the same bytes: the end of their last common epoch, in whichever
    /// journal that epoch ends earlier.
    ///
    /// @param end where the journal of this table ends
    /// @param otherEnd where the journal of `other` ends
    /// @return -1 if they share no epoch, so that the position is unknown
    public long commonPrefixEnd(long end, EpochTable other, long otherEnd) {
        for (int i = epochStarts.size() - 1; i >= 0; i--) {
            int j = other.epochStarts.indexOf(epochStarts.get(i));
            if (j >= 0) {
                return Math.min(endOf(i, end), other.endOf(j, otherEnd));
            }
        }
        return -1;
    }

    private long endOf(int index, long end) {
        return index + 1 < epochStarts.size() ? epochStarts.get(index + 1).offset() : end;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EpochTable table && epochStarts.equals(table.epochStarts);
    }

    @Override
    public int hashCode() {
        return epochStarts.hashCode();
    }

    @Override
    public String toString() {
        return epochStarts.toString();
    }
}
