package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Numbers;
import java.nio.charset.StandardCharsets;

/// Converts records to plain commands, for readers that do not know the journal's format: adds SELECT if the database
/// changes, and MULTI and EXEC around a record with several commands.
///
/// Used by one thread at a time.
public final class RecordText {
    static final byte[] SELECT_PREFIX = toLatin1("*2\r\n$6\r\nSELECT\r\n$");
    static final byte[] MULTI_COMMAND = toLatin1("*1\r\n$5\r\nMULTI\r\n");
    static final byte[] EXEC_COMMAND = toLatin1("*1\r\n$4\r\nEXEC\r\n");
    private static final int NO_DB = -1;

    /// Receives the text, piece by piece.
    public interface Sink {
        void put(byte[] bytes);

        /// Receives bytes that are valid only during the call.
        void put(long address, int length);
    }

    private int selectedDb = NO_DB;

    /// Makes the next record begin with SELECT, because a new reader does not know the database.
    public void resetSelectedDb() {
        selectedDb = NO_DB;
    }

    /// Writes one frame; writes nothing if it is not a command.
    ///
    /// @param frameAddress the address of the frame
    public void writeAsCommands(long frameAddress, Sink output) {
        int flags = Frame.flags(frameAddress);
        if ((flags & (Frame.FLAG_EPOCH_START | Frame.FLAG_NOOP)) != 0) {
            return;
        }
        writeSelectIfNeeded(Frame.db(frameAddress), output);
        if ((flags & Frame.FLAG_TRANSACTION) == 0) {
            output.put(Frame.payloadAddress(frameAddress), Frame.payloadLength(frameAddress));
            return;
        }
        output.put(MULTI_COMMAND);
        output.put(Frame.payloadAddress(frameAddress), Frame.payloadLength(frameAddress));
        output.put(EXEC_COMMAND);
        selectedDb = dbAfterTransaction(frameAddress);
    }

    private void writeSelectIfNeeded(int db, Sink output) {
        if (selectedDb != db) {
            selectedDb = db;
            output.put(toLatin1("*2\r\n$6\r\nSELECT\r\n$%d\r\n%d\r\n".formatted(Numbers.decimalLength(db), db)));
        }
    }

    /// The database that is selected at the end of a transaction.
    private static int dbAfterTransaction(long frameAddress) {
        int lastSelectedDb = Frame.db(frameAddress);
        int length = Frame.payloadLength(frameAddress);
        var commands = new RespCursor(Frame.payloadAddress(frameAddress), length, _ -> 2);
        for (long offset = commands.readCommand(0); ; offset = commands.readCommand(offset)) {
            if (offset < 0) {
                return NO_DB;
            }
            if (commands.isCommand("SELECT", 2)) {
                lastSelectedDb = (int) commands.arguments()[1].toLong();
            }
            if (offset == length) {
                return lastSelectedDb;
            }
        }
    }

    private static byte[] toLatin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
