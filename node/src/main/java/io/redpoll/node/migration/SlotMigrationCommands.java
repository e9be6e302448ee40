package io.redpoll.node.migration;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.PendingOutcome;
import io.redpoll.node.error.CommandException;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotRange;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Valkey's commands for moving whole slots to another shard.
public final class SlotMigrationCommands implements Family {
    /// The highest value of MAXRATE, which no network exceeds.
    private static final long MEGABYTES_PER_SECOND_MAX = 1_000_000;

    private final ServingState servingState;
    private final Supplier<SlotMigrations> migrations;

    public SlotMigrationCommands(ServingState servingState, Supplier<SlotMigrations> migrations) {
        this.servingState = servingState;
        this.migrations = migrations;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    final Command clusterMigrateslots = runs(
                    "cluster|migrateslots SLOTSRANGE start-slot end-slot NODE node-id [MAXRATE megabytes:integer]",
                    ADMIN,
                    STALE,
                    NO_ASYNC_LOADING)
            .does("Moves slots with their keys to other shards, in the background.")
            .since("9.0.0", "O(N) where N is the number of slots")
            .arity(-7)
            .by(this::migrateslots);

    /// Starts migrations. Takes `SLOTSRANGE start end [start end …] NODE id`, any number of times; SLOTSRANGE may be
    /// repeated before each range. Replies with OK if all these migrations are possible and have begun.
    ///
    /// MAXRATE at the end is our own option: the maximum rate for sending keys, in megabytes per second. Changes
    /// that clients make during the migration do not count towards it.
    void migrateslots(Call call) {
        servingState.requireClusterEnabled();
        if (!servingState.slotMap().isMaster()) {
            throw CommandException.error("CLUSTER MIGRATESLOTS is only for masters");
        }
        if (call.count() < 7) {
            throw CommandException.SYNTAX;
        }
        boolean hasMaxRateOption = call.at(call.count() - 2).is("MAXRATE");
        long bytesPerSecondMax = hasMaxRateOption ? parseBytesPerSecond(call, call.count() - 1) : RateLimit.UNLIMITED;
        int rangesEndIndex = call.count() - (hasMaxRateOption ? 2 : 0);
        var plannedMigrations = new ArrayList<SlotMigration>();
        var rangesSoFar = new ArrayList<SlotRange>();
        for (int argumentIndex = 2; argumentIndex < rangesEndIndex; ) {
            if (!isSlotsrangeKeyword(call, argumentIndex)) {
                throw CommandException.SYNTAX;
            }
            var migrationSlots = new BitSet();
            while (argumentIndex < rangesEndIndex && !call.at(argumentIndex).is("NODE")) {
                argumentIndex += isSlotsrangeKeyword(call, argumentIndex) ? 1 : 0;
                addDisjointRange(parseSlotRange(call, argumentIndex), rangesSoFar, migrationSlots);
                argumentIndex += 2;
            }
            if (argumentIndex + 1 >= rangesEndIndex || migrationSlots.isEmpty()) {
                throw CommandException.SYNTAX;
            }
            plannedMigrations.add(migrations
                    .get()
                    .createMigration(migrationSlots, call.at(argumentIndex + 1).toString(), bytesPerSecondMax));
            SlotMigrations.requireBelowMigrationLimit(plannedMigrations.size());
            argumentIndex += 2;
        }
        migrations.get().begin(plannedMigrations);
        call.reply().ok();
    }

    private static long parseBytesPerSecond(Call call, int argumentIndex) {
        long megabytes = call.longAt(argumentIndex);
        if (megabytes < 1 || megabytes > MEGABYTES_PER_SECOND_MAX) {
            throw CommandException.error("MAXRATE must be between 1 and " + MEGABYTES_PER_SECOND_MAX);
        }
        return megabytes << 20;
    }

    /// Whether the argument is SLOTSRANGE. valkey-cli 9.1.2 appends a zero byte to that word.
    private static boolean isSlotsrangeKeyword(Call call, int argumentIndex) {
        return call.at(argumentIndex).is("SLOTSRANGE") || call.at(argumentIndex).is("SLOTSRANGE\0");
    }

    private static SlotRange parseSlotRange(Call call, int argumentIndex) {
        if (argumentIndex + 1 >= call.count() || call.at(argumentIndex + 1).is("NODE")) {
            throw CommandException.error("No end slot for final slot range");
        }
        int firstSlot = Call.parseSlot(call.at(argumentIndex));
        int lastSlot = Call.parseSlot(call.at(argumentIndex + 1));
        if (firstSlot > lastSlot) {
            throw CommandException.error(
                    "Start slot number " + firstSlot + " is greater than end slot number " + lastSlot);
        }
        return SlotRanges.range(firstSlot, lastSlot);
    }

    private static void addDisjointRange(SlotRange range, List<SlotRange> rangesSoFar, BitSet migrationSlots) {
        for (var other : rangesSoFar) {
            if (range.getFirst() <= other.getLast() && other.getFirst() <= range.getLast()) {
                throw CommandException.error("Slot range %d-%d overlaps with previous range %d-%d"
                        .formatted(range.getFirst(), range.getLast(), other.getFirst(), other.getLast()));
            }
        }
        rangesSoFar.add(range);
        migrationSlots.set(range.getFirst(), range.getLast() + 1);
    }

    final Command clusterGetslotmigrations = runs("cluster|getslotmigrations", ADMIN, STALE, NO_ASYNC_LOADING)
            .does("Returns the progress of the migrations of slots that this node has started.")
            .since("9.0.0", "O(N) where N is the number of migrations")
            .by(this::getslotmigrations);

    /// Replies with an array of maps, the latest first. The last two fields are our own.
    void getslotmigrations(Call call) {
        servingState.requireClusterEnabled();
        var allMigrations = migrations.get().migrationsNewestFirst();
        var reply = call.reply();
        reply.array(allMigrations.size());
        for (var migration : allMigrations) {
            reply.map(12);
            writeField(call, "name", migration.name);
            writeField(call, "operation", "EXPORT");
            writeField(call, "slot_ranges", formatRanges(migration.slotRanges()));
            writeField(call, "target_node", migration.targetNodeId);
            writeField(call, "source_node", migration.sourceNodeId);
            writeField(call, "create_time", migration.createdAtMs / 1000);
            writeField(call, "last_update_time", migration.updatedAtMs() / 1000);
            writeField(call, "last_ack_time", migration.updatedAtMs() / 1000);
            writeField(call, "state", migration.state().replyName);
            writeField(call, "message", migration.statusMessage());
            writeField(call, "remaining_slots", migration.remainingSlots().cardinality());
            writeField(call, "moved_keys", migration.movedKeyCount());
        }
    }

    /// Valkey writes single slots as ranges, too.
    static String formatRanges(List<SlotRange> ranges) {
        return ranges.stream()
                .map(range -> range.getFirst() + "-" + range.getLast())
                .collect(Collectors.joining(" "));
    }

    private static void writeField(Call call, String name, String value) {
        call.reply().bulk(name);
        call.reply().bulk(value);
    }

    private static void writeField(Call call, String name, long value) {
        call.reply().bulk(name);
        call.reply().integer(value);
    }

    final Command clusterCancelslotmigrations = runs("cluster|cancelslotmigrations", ADMIN, STALE, NO_ASYNC_LOADING)
            .does("Cancels the migrations of slots that this node has started.")
            .since("9.0.0", "O(N) where N is the number of migrations")
            .by(this::cancelslotmigrations);

    /// Replies with OK once no further slot can move. Slots that have already moved stay with the target. Replies with
    /// an error if a change of owner has been proposed, and the sentinels do not answer in time.
    void cancelslotmigrations(Call call) {
        servingState.requireClusterEnabled();
        var cancellationResults = migrations.get().cancel("");
        if (cancellationResults.isEmpty()) {
            throw CommandException.error("No migrations ongoing");
        }
        // Migrations run one after the other, so at most one has proposed a change of owner.
        var pendingCancellation = cancellationResults.stream()
                .filter(outcome -> outcome.getNow("") != null)
                .findFirst();
        if (pendingCancellation.isEmpty()) {
            call.reply().ok();
        } else if (!tryAwaitCancellation(call, pendingCancellation.get())) {
            throw CommandException.error("Some slots may still move: the migration ends when the sentinels answer");
        }
    }

    /// Returns false if the call cannot wait. It must not fail with "try again", because it has taken effect.
    private static boolean tryAwaitCancellation(Call call, CompletableFuture<@Nullable String> outcome) {
        if (!call.mayBlockSession()) {
            return false;
        }
        try {
            PendingOutcome.startAndReplyWhenDone(call, () -> outcome);
            return true;
        } catch (CommandException tooMuchWork) {
            return false;
        }
    }
}
