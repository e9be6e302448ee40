package io.redpoll.node.replication.stream;

import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.journal.Frame;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;

/// Checks a record of the master before it enters the journal. The append-only file gets its bytes unchanged, and
/// the node does not start if they are anything but known writes. Used by one thread.
final class RecordCheck {

    private final int databaseCount;
    private final CommandFinder commandFinder;
    private final RespReader reader = new RespReader(RespLimits.FROM_MASTER);
    private final Requests requests = new Requests();
    private final Slice argumentSlice = new Slice();

    RecordCheck(CommandTable table, int databaseCount) {
        this.databaseCount = databaseCount;
        this.commandFinder = new CommandFinder(table, true);
    }

    /// @param frameAddress the address of a complete frame with commands
    /// @throws IllegalStateException if the record is refused
    void requireValidRecord(long frameAddress) {
        requireValidDatabase(Frame.db(frameAddress));
        boolean isTransaction = (Frame.flags(frameAddress) & Frame.FLAG_TRANSACTION) != 0;
        long payloadEndAddress = Frame.payloadAddress(frameAddress) + Frame.payloadLength(frameAddress);
        try {
            for (long commandAddress = Frame.payloadAddress(frameAddress);
                    commandAddress < payloadEndAddress;
                    commandAddress = requests.endAddress(0)) {
                requests.clear();
                long nextCommandAddress = reader.read(commandAddress, payloadEndAddress, requests, 1);
                if (requests.count() == 0
                        || requests.startAddress(0) != commandAddress
                        || requests.isInline(0)
                        || (nextCommandAddress < payloadEndAddress && !isTransaction)) {
                    throw new IllegalStateException("a record is malformed, or has too many arguments for the heap");
                }
                requireValidCommand(isTransaction);
            }
        } finally {
            reader.reset();
            requests.clearAndShrinkIfLarge();
        }
    }

    private void requireValidCommand(boolean isTransaction) {
        var command = commandFinder.find(requests, 0);
        if (!command.isJournalled() || !command.acceptsArgumentCount(requests.argumentCount(0))) {
            throw new IllegalStateException(
                    "a record holds the unknown write '" + argument(0).prefixAsText(64) + "'");
        }
        if (!CommandMemory.heapHasRoomFor(requests.argumentCount(0))) {
            throw new IllegalStateException("a record has too many arguments for the heap");
        }
        if (!command.isWrite && command.name.equals("select")) {
            long database = argument(1).isLong() ? argument(1).toLong() : -1;
            if (!isTransaction || database < 0) {
                throw new IllegalStateException("a record holds an invalid SELECT");
            }
            requireValidDatabase(database);
        }
    }

    private Slice argument(int index) {
        return argumentSlice.point(requests.argumentAddress(0, index), requests.argumentLength(0, index));
    }

    private void requireValidDatabase(long database) {
        if (database >= databaseCount) {
            throw new IllegalStateException(
                    "it uses database %d, and there are %d here (databases)".formatted(database, databaseCount));
        }
    }
}
