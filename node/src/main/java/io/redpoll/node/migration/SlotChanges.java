package io.redpoll.node.migration;

import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.Reader;
import io.redpoll.node.rebuild.PartialCopy;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.resp.Arguments;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Reads the journal while slots are copied, and selects the commands that bring the copy up to date. Used by one
/// thread.
///
/// The copy is made in parts, each at another position of the journal. A command is passed on if all its keys were
/// copied before it ran. If none was, the copy will include its effect. If only some were, the target could not repeat
/// it, so these keys become *stale*, and must be copied again. A [PartialCopy] decides about the commands on its key.
final class SlotChanges implements AutoCloseable {
    private static final int JOURNAL_POLL_BYTES_MAX = 128 << 10;
    private static final long UNPUBLISHED_RECORD_WAIT_NS = 50_000;

    private static final int LAG_BYTES_MAX = 32 << 20;

    /// The heap limit for the names of stale keys.
    private static final int RECOPY_KEY_BYTES_MAX = (int) Math.min(64 << 20, HeapBudget.MIGRATIONS.bytesMax());

    /// The approximate heap overhead of a key, in addition to its name.
    private static final int KEY_OVERHEAD_BYTES = 64;

    /// A part of the copy, which takes effect here when the reader reaches its position.
    private record Part(long position, Runnable onPositionReached) {}

    private final Journal journal;
    private final Reader journalReader;
    private final BitSet migratingSlots;
    private final CommandFinder commandFinder;
    private final RespReader parser = new RespReader(RespLimits.INTERNAL);
    private final Requests parsedCommands = new Requests();
    private final Request currentCommand = new Request();
    private final KeyPositions keyPositions = new KeyPositions();
    private final Queue<Part> pendingCopyCheckpoints = new ArrayDeque<>();
    private final BitSet copiedSlots = new BitSet();
    private final Set<byte[]> keysToCopyAgain = new TreeSet<>(Arrays::compareUnsigned);
    private final HeapAccount heapAccount = HeapBudget.MIGRATIONS.openAccount(RECOPY_KEY_BYTES_MAX);

    /// The slot that is partly copied: its keys whose hash is below `copiedKeyHashLimit`, unsigned.
    private int partlyCopiedSlot = -1;

    private long copiedKeyHashLimit;

    /// The large value that is partly copied. Its key counts as stale until the copy is complete.
    private @Nullable PartialCopy partlyCopiedValue;

    /// Starts at the end of the journal, and activates it.
    ///
    /// @throws IOException if the journal is being reset
    SlotChanges(Journal journal, CommandTable commands, BitSet migratingSlots) throws IOException {
        this.journal = journal;
        this.migratingSlots = migratingSlots;
        this.commandFinder = new CommandFinder(commands, true);
        journal.startRecording();
        var reader = journal.openReader(journal.publishedEndPosition());
        if (reader == null) {
            throw new IOException("the data was replaced meanwhile");
        }
        this.journalReader = reader;
    }

    /// Notes that more keys of a slot were copied. The slot is still locked.
    ///
    /// @param nextHash where the keys begin that are not copied yet; 0 if the slot is complete
    /// @param keysNotYetCopied keys before that which were not copied
    void onSlotKeysCopied(int slot, long nextHash, List<byte[]> keysNotYetCopied) {
        pendingCopyCheckpoints.add(new Part(journal.end(), () -> {
            copiedSlots.set(slot, nextHash == 0);
            partlyCopiedSlot = slot;
            copiedKeyHashLimit = nextHash;
            keysNotYetCopied.forEach(this::addKeyToCopyAgain);
        }));
    }

    /// Notes that a stale or omitted key was copied. Its slot is still locked.
    void onKeyCopied(byte[] key) {
        pendingCopyCheckpoints.add(new Part(
                journal.end(),
                () -> heapAccount.release(keysToCopyAgain.remove(key) ? KEY_OVERHEAD_BYTES + key.length : 0)));
    }

    /// Notes that a part of an omitted key was copied. Its slot is still locked, and all its records have been read.
    void onValuePartCopied(PartialCopy copy) {
        partlyCopiedValue = copy.isCompleteOrAbandoned() ? null : copy;
        if (copy.isComplete()) {
            onKeyCopied(copy.key().toBytes());
        }
    }

    private void addKeyToCopyAgain(byte[] key) {
        heapAccount.forceCharge(keysToCopyAgain.add(key) ? KEY_OVERHEAD_BYTES + key.length : 0);
    }

    /// The keys that must be copied again, ordered by slot. Valid after [#readChanges] has returned false.
    List<byte[]> keysToCopyAgain() {
        return List.copyOf(keysToCopyAgain);
    }

    boolean hasManyKeysToCopyAgain() {
        return HeapBudget.MIGRATIONS.usedBytes() > RECOPY_KEY_BYTES_MAX / 2;
    }

    /// Whether so much of the journal is unread that it should be read soon.
    boolean isJournalReaderFarBehind() {
        return journal.end() - journalReader.endPosition() > LAG_BYTES_MAX;
    }

    /// Reads some records, and adds the commands that the target must run.
    ///
    /// @param endPosition the end of the journal at some moment after the last part was copied
    /// @return false if all records before `endPosition` were read already
    /// @throws IOException if the copy must begin again
    boolean readChanges(long endPosition, MigrationBuffer into) throws IOException {
        if (journalReader.endPosition() >= endPosition) {
            applyCopyCheckpointsUpTo(endPosition);
            return false;
        }
        if (!journalReader.pollFrames(JOURNAL_POLL_BYTES_MAX)) {
            if (journalReader.hasLostPosition()) {
                throw new IOException("clients write faster than the copy is sent");
            }
            LockSupport.parkNanos(UNPUBLISHED_RECORD_WAIT_NS); // another thread is writing the next record
            return true;
        }
        for (int frameOffset = 0;
                frameOffset < journalReader.polledBytes();
                frameOffset += Frame.totalBytes(journalReader.polledAddress() + frameOffset)) {
            long frameAddress = journalReader.polledAddress() + frameOffset;
            boolean isCommand = (Frame.flags(frameAddress) & (Frame.FLAG_EPOCH_START | Frame.FLAG_NOOP)) == 0;
            if (isCommand
                    && (Frame.slot(frameAddress) == Frame.NO_SLOT || migratingSlots.get(Frame.slot(frameAddress)))) {
                applyCopyCheckpointsUpTo(journalReader.position() + frameOffset);
                readRecord(frameAddress, into);
            }
        }
        return true;
    }

    private void applyCopyCheckpointsUpTo(long position) {
        while (!pendingCopyCheckpoints.isEmpty()
                && pendingCopyCheckpoints.element().position() <= position) {
            pendingCopyCheckpoints.remove().onPositionReached().run();
        }
    }

    private void readRecord(long frameAddress, MigrationBuffer into) throws IOException {
        long endAddress = Frame.payloadAddress(frameAddress) + Frame.payloadLength(frameAddress);
        for (long commandAddress = Frame.payloadAddress(frameAddress); commandAddress < endAddress; ) {
            parsedCommands.clear();
            long nextCommandAddress = parser.read(
                    commandAddress,
                    endAddress,
                    parsedCommands,
                    1); // all commands of a script may not fit into the heap
            if (parsedCommands.count() == 0) {
                throw new IOException("a record of the journal is not a sequence of commands");
            }
            if (isForwardableElseMarkKeys(commandFinder.find(parsedCommands, 0))) {
                into.addCommand(commandAddress, (int) (nextCommandAddress - commandAddress));
            }
            commandAddress = nextCommandAddress;
        }
        parsedCommands.clearAndShrinkIfLarge();
    }

    /// Whether the target must run the current request. If it cannot, the keys that it has become stale.
    private boolean isForwardableElseMarkKeys(Command command) throws IOException {
        if (!command.hasKeys()) {
            if (command.isWrite && command.group() != Group.SCRIPTING) {
                throw new IOException("the database was emptied meanwhile");
            }
            return false;
        }
        boolean isRepeatable = true;
        command.findKeys(currentCommand, keyPositions);
        for (int i = 0; i < keyPositions.count() && partlyCopiedValue != null; i++) {
            if (partlyCopiedValue.key().sameAs(currentCommand.at(keyPositions.positionOf(i)))
                    && partlyCopiedValue.adjustForWriteAndShouldForward(command, currentCommand)) {
                return true;
            }
        }
        for (int i = 0; i < keyPositions.count() && isRepeatable; i++) {
            isRepeatable = isCopyUpToDate(currentCommand.at(keyPositions.positionOf(i)));
        }
        for (int i = 0; i < keyPositions.count() && !isRepeatable; i++) {
            var key = currentCommand.at(keyPositions.positionOf(i));
            if (isCopyUpToDate(key)) {
                markKeyToCopyAgain(key);
            }
        }
        return isRepeatable;
    }

    private void markKeyToCopyAgain(Slice key) throws IOException {
        if (!heapAccount.tryCharge((long) KEY_OVERHEAD_BYTES + key.length())) {
            throw new IOException("too many keys were changed meanwhile");
        }
        keysToCopyAgain.add(key.toBytes(RECOPY_KEY_BYTES_MAX));
    }

    private boolean isCopied(Slice key) {
        return copiedSlots.get(key.slot())
                || (key.slot() == partlyCopiedSlot && Long.compareUnsigned(key.hash(), copiedKeyHashLimit) < 0);
    }

    private boolean isCopyUpToDate(Slice key) {
        return isCopied(key)
                && (key.length() > Math.min(heapAccount.usedBytes(), RECOPY_KEY_BYTES_MAX)
                        || !keysToCopyAgain.contains(key.toBytes(RECOPY_KEY_BYTES_MAX)));
    }

    @Override
    public void close() {
        journalReader.close();
        keysToCopyAgain.clear();
        heapAccount.release(heapAccount.usedBytes());
    }

    /// The arguments of one request of a record.
    private final class Request implements Arguments {
        @Override
        public int count() {
            return parsedCommands.argumentCount(0);
        }

        @Override
        public Slice at(int argument) {
            return new Slice()
                    .point(parsedCommands.argumentAddress(0, argument), parsedCommands.argumentLength(0, argument));
        }
    }
}
