package io.redpoll.node.dispatch;

import static io.redpoll.node.command.Command.writes;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.ArgumentMemory;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.Slice;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommandJournallerTest {
    private static final int VALUE_BYTES = 2_000_000;

    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final Journal journal = new Journal(JournalConfig.defaults(Path.of(".")));
    private final CommandTable table = CommandTable.of(new StringCommands(() -> 512L << 20), new Faulty());
    private final TestDispatch dispatch =
            new TestDispatch(new ServingState(false, TwoNodes.SELF), keyspace, journal, slab, Clock.SYSTEM);

    CommandJournallerTest() {
        dispatch.commands(table);
    }

    @AfterEach
    void close() {
        dispatch.close();
        keyspace.close();
    }

    private Call set(String value) {
        return call("set", Slice.of("k"), Slice.of(value));
    }

    private Call call(String name, Slice... arguments) {
        var session = new ManualLoop().client(dispatch).session;
        var words =
                Stream.concat(Stream.of(Slice.of(name)), Stream.of(arguments)).toArray(Slice[]::new);
        var command = Objects.requireNonNull(table.find(name));
        var call = dispatch.dispatcher().newCall(session, command);
        call.resetForArguments(session, command, words, words.length);
        return call;
    }

    /// A record can repeat the key. The check needs only the lengths of the arguments.
    @ParameterizedTest
    @CsvSource({"512, 1", "1, 1000"})
    void writeIsRefusedIfItsRecordMayNotFitIntoABuffer(int keyMebibytes, int valueMebibytes) {
        var key = new Slice().point(0, keyMebibytes << 20);
        var value = new Slice().point(0, valueMebibytes << 20);
        var call = call("mset", key, value, Slice.of("k"), value);
        try {
            assertEquals(
                    CommandException.NEEDS_TOO_MUCH_MEMORY,
                    assertThrows(CommandException.class, () -> ArgumentMemory.reserveForArguments(call, 0)));
        } finally {
            call.memory().release();
        }
    }

    /// A record in such a database begins with SELECT, so this one does not fit. Its bytes are never read.
    @Test
    void failedRecordInAHighNumberedDatabaseIsFullyDiscarded() {
        journal.startRecording();
        var journaller = new CommandJournaller(journal);
        long end = journal.end();

        assertThrows(
                BufferTooLongException.class,
                () -> journaller.journalCall(set("v"), 256, 1, 1, BufferTooLongException.BUFFER_BYTES_MAX));

        assertEquals(end, journal.end());
        assertTrue(journaller.journalCall(set("v"), 0, 1, 0, 0) > end);
    }

    /// The record of a transaction or script has to fit into one buffer.
    @Test
    void commandThatWouldOverflowItsRecordIsRefusedBeforeItRuns() {
        journal.startRecording();
        var journaller = new CommandJournaller(journal, 1000);
        journaller.beginTransaction();
        assertDoesNotThrow(() -> journaller.requireFitsInTransaction(set("v".repeat(2000))), "one command always fits");
        journaller.journalCall(set("v".repeat(600)), 0, 1, 0, 0);
        assertDoesNotThrow(() -> journaller.requireFitsInTransaction(set("v".repeat(100))));
        assertEquals(
                CommandException.TRANSACTION_TOO_LONG,
                assertThrows(CommandException.class, () -> journaller.requireFitsInTransaction(set("v".repeat(600)))));
    }

    @Test
    void recordThatHasBecomeFarTooLongIsSplit() {
        journal.startRecording();
        var journaller = new CommandJournaller(journal, 1000);
        journaller.beginTransaction();
        journaller.journalCall(set("v".repeat(600)), 0, 1, 0, 0);

        journaller.journalCall(set("v".repeat(2800)), 0, 1, 0, 0);

        assertTrue(journal.end() > 600 && journal.end() < 2800, "the first part is in the journal");
        assertTrue(journaller.endTransaction() > 3400);
    }

    @Test
    void incompleteCommandOfAFailedCallIsLeftOut() {
        journal.startRecording();
        var journaller = new CommandJournaller(journal);
        var call = set("v");
        call.journalAs(1).bulk("FLUSHALL");
        long start = journal.end();
        long bytes = journaller.journalKeyContents(
                        call, CommandException.INTERNAL_ERROR, new KeyPositions(), _ -> true, 0, 1)
                - start;
        call.clearJournalRecord();

        call.journalAs(1).bulk("FLUSHALL");
        call.journalAs(2).bulk("DEL");

        assertEquals(
                start + 2 * bytes,
                journaller.journalKeyContents(
                        call, CommandException.INTERNAL_ERROR, new KeyPositions(), _ -> true, 0, 1));
    }

    @ParameterizedTest
    @CsvSource({"4000000, true", "1500000, false"})
    void keysOfAFailedCommandAreCopiedOnlyIfTheyFit(long recordBytesMax, boolean fits) {
        long end = recordLargeKey(recordBytesMax, CommandException.OUT_OF_MEMORY);

        assertTrue(end > 0);
        assertEquals(fits, end > VALUE_BYTES);
    }

    @Test
    void internalErrorIsNotJournalledIfTheCommandsKeysDoNotFit() {
        assertEquals(0, recordLargeKey(VALUE_BYTES / 2, CommandException.INTERNAL_ERROR));
    }

    private long recordLargeKey(long recordBytesMax, CommandException failure) {
        journal.startRecording();
        var call = set("v");
        var keys = new KeyPositions();
        call.command().findKeys(call, keys);
        call.dataAccess().beginCommand(0, 0);
        keyspace.locks().lock(call.at(1).slot());
        try {
            call.strings().set(call.at(1), Slice.of("v".repeat(VALUE_BYTES)), Strings.NO_EXPIRY, Event.SET);
            return new CommandJournaller(journal, recordBytesMax)
                    .journalKeyContents(call, failure, keys, _ -> true, 0, 1);
        } finally {
            keyspace.locks().unlock(call.at(1).slot());
        }
    }

    @Test
    void keylessCommandWithAnInternalErrorIsNotJournalled() {
        journal.startRecording();
        long end = journal.end();

        var reply = new ManualLoop().client(dispatch).ask("FAULTY");

        assertTrue(reply.startsWith("-ERR internal error"), reply);
        assertEquals(end, journal.end());
    }

    private static final class Faulty implements Family {
        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command faulty = writes("faulty")
                .does("Fails because of a bug.")
                .since("1.0.0", "O(1)")
                .by(_ -> {
                    throw new ClassCastException();
                });

        @Override
        public Group group() {
            return Group.SERVER;
        }
    }
}
