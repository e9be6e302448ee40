package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.family.ScanCommands.Filter;
import io.redpoll.node.session.Caller;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/// CLUSTERSCAN and CLUSTER FLUSHSLOT of Valkey 9: all keys of a cluster, and all keys of a slot.
public final class ClusterScanCommands implements Family {
    /// The maximum number of keys in one DEL that FLUSHSLOT journals.
    private static final int KEYS_PER_DEL_MAX = 1000;

    /// The most bytes of RESP around a key, and in front of the keys of a DEL.
    private static final int RESP_FRAMING_BYTES_MAX = 16;

    /// A record is in the call, in its transaction, and in the journal.
    private static final int COPIES_PER_RECORD = 3;

    private static final int STEPS_PER_DELETED_KEY = 5;
    private static final int ANY_SLOT = -1;
    private static final int CURSOR_BYTES_MAX = 100;

    /// The greatest position that fits into a cursor with its slot.
    private static final long CURSOR_POSITION_MAX = Long.MAX_VALUE / HashSlot.COUNT;

    private final BooleanSupplier isClusterEnabled;
    private final IntPredicate isSlotServed;
    private final IntPredicate isSlotImporting;

    /// @param isSlotServed whether this node has all keys of a slot
    /// @param isSlotImporting whether this node is receiving a copy of a slot from its owner
    public ClusterScanCommands(
            BooleanSupplier isClusterEnabled, IntPredicate isSlotServed, IntPredicate isSlotImporting) {
        this.isClusterEnabled = isClusterEnabled;
        this.isSlotServed = isSlotServed;
        this.isSlotImporting = isSlotImporting;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    final Command clusterscan = reads(
                    "clusterscan cursor:key [MATCH pattern] [COUNT count:integer] [TYPE type] [SLOT slot:integer]")
            .does("Iterates over the keys of the cluster.")
            .since("9.1.0", "O(1) for each call, O(N) for all keys")
            .keyAccess(KeyAccess.NAMES)
            .tips("nondeterministic_output", "request_policy:special", "response_policy:special")
            .extraCategories(Category.KEYSPACE)
            .by(this::scan);

    /// Replies with the next cursor, 0 at the end, and an array of keys.
    ///
    /// The cursor is `0-{tag}-position`. The tag hashes to the slot at which the scan continues, so that clients
    /// send the next call to the node that owns that slot. The position is valid on every node.
    void scan(Call call) {
        requireCluster();
        if (!SlotTags.areTagsComputed()) {
            call.expectWork(Long.MAX_VALUE);
        }
        int[] onlySlot = {ANY_SLOT};
        int[] typeFilter = {ScanCommands.ANY_TYPE};
        var options = ScanOptions.parseAfterCursor(call, 2, option -> {
            if (option.is("SLOT") && option.hasArgumentsLeft(1)) {
                if (onlySlot[0] != ANY_SLOT) {
                    throw CommandException.error("SLOT option can only be specified once");
                }
                onlySlot[0] = Call.parseSlot(option.value());
            } else if (option.is("TYPE") && option.hasArgumentsLeft(1)) {
                typeFilter[0] = ScanCommands.parseTypeFilter(call, option.value());
            } else {
                return false;
            }
            return true;
        });
        var cursor = call.at(1);
        var reply = call.reply();
        if (cursor.is("0")) {
            reply.array(2);
            reply.bulk(formatCursor(onlySlot[0] == ANY_SLOT ? 0 : onlySlot[0], 0));
            reply.array(0);
            return;
        }
        int slot = cursor.slot();
        if (onlySlot[0] != ANY_SLOT && onlySlot[0] != slot) {
            throw CommandException.error("Cursor slot mismatch with SLOT argument");
        }
        int replyStartIndex = reply.size();
        var keyFilter = new Filter(call, options.pattern(), typeFilter[0], reply::bulk);
        IntPredicate mayContinue = onlySlot[0] == ANY_SLOT ? isSlotServed : next -> false;
        long nextCursor =
                call.keys().scanFrom(slot, parseCursorPosition(cursor), options.count(), mayContinue, keyFilter);
        int nextSlot = (int) nextCursor & (HashSlot.COUNT - 1);
        boolean isAtEnd = nextCursor < 0 || (onlySlot[0] != ANY_SLOT && nextSlot != slot);
        reply.insertArrayHeader(replyStartIndex, keyFilter.matchCount());
        reply.insertBulk(
                replyStartIndex, call.scratch(isAtEnd ? "0" : formatCursor(nextSlot, nextCursor / HashSlot.COUNT)));
        reply.insertArrayHeader(replyStartIndex, 2);
    }

    private static String formatCursor(int slot, long position) {
        return "0-{" + SlotTags.tagForSlot(slot) + "}-" + position;
    }

    /// The number at the end of a cursor.
    private static long parseCursorPosition(Slice cursor) {
        var text = cursor.prefixAsText(CURSOR_BYTES_MAX);
        int tagEndIndex = text.indexOf("}-");
        if (tagEndIndex < 0 || !text.contains("-{")) {
            throw invalidCursorError();
        }
        try {
            long position = Long.parseLong(text.substring(tagEndIndex + 2));
            if (position >= 0 && position <= CURSOR_POSITION_MAX) {
                return position;
            }
        } catch (NumberFormatException e) {
            throw invalidCursorError();
        }
        throw invalidCursorError();
    }

    private static CommandException invalidCursorError() {
        return CommandException.error("Invalid cursor");
    }

    private void requireCluster() {
        if (!isClusterEnabled.getAsBoolean()) {
            throw CommandException.CLUSTER_DISABLED;
        }
    }

    final Command clusterFlushslot = writes("cluster|flushslot slot:integer [ASYNC|SYNC]", ADMIN, NO_ASYNC_LOADING)
            .does("Deletes all keys of a hash slot on this node.")
            .since("9.0.0", "O(N) where N is the number of keys in the slot")
            .extraCategories(Category.KEYSPACE)
            .by(this::flushslot);

    /// Replies with OK. Both modes delete the keys before the reply. Journalled as DEL.
    void flushslot(Call call) {
        if (call.session().caller() != Caller.REPLAY) { // a single node may load the file of a cluster's node
            requireCluster();
        }
        int slot = Call.parseSlot(call.at(2));
        if (call.count() > 4
                || (call.count() == 4 && !call.at(3).is("ASYNC") && !call.at(3).is("SYNC"))) {
            throw SYNTAX;
        }
        if (isSlotImporting.test(slot)) {
            throw CommandException.error("Hash slot " + slot + " is moving to this node, try again later");
        }
        var keys = call.keys();
        call.expectWork(STEPS_PER_DELETED_KEY * keys.countInSlot(slot));
        reserveJournalMemory(call, slot);
        for (long remainingKeyCount = keys.countInSlot(slot);
                remainingKeyCount > 0;
                remainingKeyCount -= KEYS_PER_DEL_MAX) {
            deleteKeyBatch(call, slot);
        }
        call.reply().ok();
    }

    /// Makes room for the names of all keys of a slot, so that the command cannot fail half-way for lack of it.
    private static void reserveJournalMemory(Call call, int slot) {
        var recordBytes = new long[1];
        call.keys()
                .visitKeysInSlot(
                        slot,
                        Integer.MAX_VALUE,
                        (key, type) -> recordBytes[0] += RESP_FRAMING_BYTES_MAX + key.length());
        recordBytes[0] += RESP_FRAMING_BYTES_MAX * Math.ceilDiv(call.keys().countInSlot(slot), KEYS_PER_DEL_MAX);
        call.expectBytesCopied(recordBytes[0]);
        call.memory().requireFitsInJournalRecord(recordBytes[0]);
        call.memory().reserveOffHeap(COPIES_PER_RECORD * recordBytes[0]);
        call.journalRecord().reserve(recordBytes[0]);
    }

    /// Deletes the keys of one DEL. It copies their names, because a scan must not change the slot, and a replay
    /// discards the record.
    private static void deleteKeyBatch(Call call, int slot) {
        int keyCount = call.keys().visitKeysInSlot(slot, KEYS_PER_DEL_MAX, (key, type) -> {});
        if (keyCount == 0) {
            return;
        }
        var keyNameBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
        try {
            keyNameBuffer.array(keyCount);
            call.keys().visitKeysInSlot(slot, keyCount, (key, type) -> keyNameBuffer.bulk(key));
            var parsedKeyNames = new Requests();
            new RespReader(RespLimits.INTERNAL)
                    .read(keyNameBuffer.address(), keyNameBuffer.address() + keyNameBuffer.size(), parsedKeyNames, 1);
            var journalRecord = call.journalAs(1 + keyCount);
            journalRecord.bulk(JournalKeywords.DEL);
            var keyName = new Slice();
            for (int i = 0; i < keyCount; i++) {
                journalRecord.bulk(
                        keyName.point(parsedKeyNames.argumentAddress(0, i), parsedKeyNames.argumentLength(0, i)));
                call.keys().delete(keyName);
            }
        } finally {
            keyNameBuffer.release();
        }
    }
}
