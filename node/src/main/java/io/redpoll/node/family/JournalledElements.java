package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.store.ScoredResult;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;

/// Journals any number of elements as a series of commands of limited size, because replay needs heap memory for each
/// argument of a command. Use it before changing anything: the record may be refused.
final class JournalledElements {
    private static final int ELEMENTS_PER_COMMAND_MAX = 8_000;
    private static final int RESERVATION_STEP_BYTES = 2 << 20;

    private final Call call;
    private final Slice commandName;
    private final Slice key;
    private final int elementCount;
    private final int argumentsPerElement;
    private int writtenCount;
    private long reservedBytes;

    /// @param argumentsPerElement the number of arguments for each element
    JournalledElements(Call call, Slice commandName, Slice key, int elementCount, int argumentsPerElement) {
        call.memory()
                .reserveOffHeap(
                        2L * key.length() * (elementCount / ELEMENTS_PER_COMMAND_MAX)); // each command repeats the key
        this.call = call;
        this.commandName = commandName;
        this.key = key;
        this.elementCount = elementCount;
        this.argumentsPerElement = argumentsPerElement;
    }

    /// Journals a sorted set as DEL and ZADD, in place of the command that has computed it. Called before it is stored.
    static void journalSortedSet(Call call, Slice key, ScoredResult members) {
        StringCommands.journalDelete(call, key);
        var zaddRecords = new JournalledElements(call, JournalKeywords.ZADD, key, members.count(), 2);
        while (members.next()) {
            var journalRecord = zaddRecords.beginElement(members.member());
            journalRecord.real(members.score());
            journalRecord.bulk(members.member());
        }
    }

    /// Begins the next element; the caller then writes its words.
    RespWriter beginElement(Slice element) {
        call.memory().requireFitsInJournalRecord((long) call.journalRecord().size() + key.length() + element.length());
        reserveMemoryFor(element);
        if (writtenCount % ELEMENTS_PER_COMMAND_MAX == 0) {
            var journalRecord = call.journalAs(
                    2 + argumentsPerElement * Math.min(ELEMENTS_PER_COMMAND_MAX, elementCount - writtenCount));
            journalRecord.bulk(commandName);
            journalRecord.bulk(key);
        }
        writtenCount++;
        return call.journalRecord();
    }

    /// Reserves room for the element, and for two more copies of the record: in a transaction and in the journal.
    private void reserveMemoryFor(Slice element) {
        long unreservedBytes = 2L * call.journalRecord().size() + 3L * element.length() - reservedBytes;
        if (unreservedBytes >= RESERVATION_STEP_BYTES) {
            call.memory().reserveOffHeap(unreservedBytes);
            reservedBytes += unreservedBytes;
        }
    }
}
