package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Numbers;
import java.nio.charset.StandardCharsets;

/// Converts records to plain commands, for readers that do not know the journal's format: adds SELECT if the database
/// changes, and MULTI and EXEC around a record with several commands.
///
/// Used by one thread at a time.
public final class RecordText {
    static final byte[] SELECT_PREFIX = toLatin1("*2\r\n$6\r\nSELECT\r\n$");
    static final byte[] MULTI = toLatin1("*1\r\n$5\r\nMULTI\r\n");
    static final byte[] EXEC = toLatin1("*1\r\n$4\r\nEXEC\r\n");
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
    /// @param frame the address of the frame
    public void writeAsCommands(long frame, Sink to) {
        int flags = Frame.flags(frame);
        if ((flags & (Frame.FLAG_EPOCH | Frame.FLAG_NOOP)) != 0) {
            return;
        }
        writeSelectIfNeeded(Frame.db(frame), to);
        if ((flags & Frame.FLAG_TRANSACTION) == 0) {
            to.put(Frame.payloadAddress(frame), Frame.payloadLength(frame));
            return;
        }
        to.put(MULTI);
        to.put(Frame.payloadAddress(frame), Frame.payloadLength(frame));
        to.put(EXEC);
        selectedDb = dbAfterTransaction(frame);
    }

    private void writeSelectIfNeeded(int wanted, Sink to) {
        if (selectedDb != wanted) {
            selectedDb = wanted;
            to.put(toLatin1("*2\r\n$6\r\nSELECT\r\n$%d\r\n%d\r\n".formatted(Numbers.decimalLength(wanted), wanted)));
        }
    }

    /// The database that is selected at the end of a transaction.
    private static int dbAfterTransaction(long frame) {
        int selected = Frame.db(frame);
        int length = Frame.payloadLength(frame);
        var commands = new RespCursor(Frame.payloadAddress(frame), length, _ -> 2);
        for (long at = commands.readCommand(0); ; at = commands.readCommand(at)) {
            if (at < 0) {
                return NO_DB;
            }
            if (commands.isCommand("SELECT", 2)) {
                selected = (int) commands.arguments()[1].toLong();
            }
            if (at == length) {
                return selected;
            }
        }
    }

    private static byte[] toLatin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
