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
import io.redpoll.node.error.CommandException;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// CLUSTER MIGRATION, Redis's command for atomic slot migration.
public final class SlotImportCommands implements Family {
    private final ServingState servingState;
    private final Supplier<SlotImports> imports;
    private final Supplier<SlotMigrations> migrations;

    public SlotImportCommands(
            ServingState servingState, Supplier<SlotImports> imports, Supplier<SlotMigrations> migrations) {
        this.servingState = servingState;
        this.imports = imports;
        this.migrations = migrations;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    final Command clusterMigration = runs(
                    "cluster|migration <IMPORT start-slot:integer end-slot:integer"
                            + " [start-slot:integer end-slot:integer ...]|CANCEL <ID task-id|ALL>|STATUS <ID task-id|ALL>>",
                    ADMIN,
                    STALE,
                    NO_ASYNC_LOADING)
            .does("Starts, shows and cancels migrations of slots.")
            .since("8.4.0", "O(N) where N is the number of slots")
            .by(this::migration);

    /// `IMPORT start end [start end …]`, sent to the master that should receive the slots, replies with the
    /// migration's id. `CANCEL ID id|ALL` replies with the number of cancelled migrations. `STATUS ID id|ALL`
    /// replies with an array of maps, newest first.
    void migration(Call call) {
        servingState.requireClusterEnabled();
        if (call.at(2).is("IMPORT")) {
            importSlots(call);
            return;
        }
        boolean isStatus = call.at(2).is("STATUS");
        if (!isStatus && !call.at(2).is("CANCEL")) {
            throw CommandException.error("unknown argument");
        }
        boolean hasId = call.at(3).is("ID");
        if (!hasId && !call.at(3).is("ALL")) {
            throw CommandException.error("unknown argument");
        }
        requireArgumentCount(call, hasId ? 5 : 4);
        var migrationId = hasId ? call.at(4).toString() : "";
        if (isStatus) {
            replyWithStatus(call, hasId, migrationId);
        } else {
            call.reply()
                    .integer(
                            hasId && migrationId.isEmpty()
                                    ? 0
                                    : imports.get().cancelImportsNamed(migrationId)
                                            + migrations
                                                    .get()
                                                    .cancel(migrationId)
                                                    .size());
        }
    }

    private static void requireArgumentCount(Call call, int count) {
        if (call.count() != count) {
            throw CommandException.wrongNumberOfArguments("cluster|migration");
        }
    }

    private void importSlots(Call call) {
        if (call.count() < 5 || call.count() % 2 == 0) {
            throw CommandException.wrongNumberOfArguments("cluster|migration");
        }
        if (!servingState.slotMap().isMaster()) {
            throw CommandException.error("slot migration not allowed on replica.");
        }
        var requestedSlots = new BitSet();
        for (int argumentIndex = 3; argumentIndex < call.count(); argumentIndex += 2) {
            int firstSlot = Call.parseSlot(call.at(argumentIndex));
            int lastSlot = Call.parseSlot(call.at(argumentIndex + 1));
            if (firstSlot > lastSlot) {
                throw CommandException.error(
                        "start slot number " + firstSlot + " is greater than end slot number " + lastSlot);
            }
            int duplicateSlot = requestedSlots.nextSetBit(firstSlot);
            if (duplicateSlot >= 0 && duplicateSlot <= lastSlot) {
                throw CommandException.error("Slot " + duplicateSlot + " specified multiple times");
            }
            requestedSlots.set(firstSlot, lastSlot + 1);
        }
        call.reply().bulk(imports.get().startImport(requestedSlots));
    }

    private void replyWithStatus(Call call, boolean hasId, String migrationId) {
        var matchingMigrations = Stream.concat(
                        imports.get().importsNewestFirst().stream(), migrations.get().migrationsNewestFirst().stream())
                .filter(each -> !hasId || each.name.equals(migrationId))
                .sorted(Comparator.comparingLong((SlotMigration each) -> each.createdAtMs)
                        .reversed())
                .toList();
        replyMigrations(call, matchingMigrations);
    }

    private void replyMigrations(Call call, List<SlotMigration> listedMigrations) {
        call.reply().array(listedMigrations.size());
        for (var migration : listedMigrations) {
            call.reply().map(12);
            writeField(call, "id", migration.name);
            writeField(call, "slots", SlotMigrationCommands.formatRanges(migration.slotRanges()));
            writeField(call, "source", migration.sourceNodeId);
            writeField(call, "dest", migration.targetNodeId);
            writeField(
                    call,
                    "operation",
                    migration.targetNodeId.equals(servingState.slotMap().ownNodeId()) ? "import" : "migrate");
            writeField(call, "state", stateName(migration.state()));
            writeField(call, "last_error", migration.lastError());
            writeField(call, "retries", migration.retryCount());
            writeField(call, "create_time", migration.createdAtMs);
            writeField(call, "start_time", migration.startedAtMs() == 0 ? -1 : migration.startedAtMs());
            writeField(call, "end_time", migration.endedAtMs() == 0 ? -1 : migration.endedAtMs());
            writeField(call, "write_pause_ms", migration.longestWritePauseMs());
        }
    }

    /// The name of a state in the reply. We say `in_progress` for a running migration, whereas Redis names the steps of
    /// its own protocol.
    private static String stateName(SlotMigration.State state) {
        return switch (state) {
            case QUEUED, MOVING -> "in_progress";
            case SUCCESS -> "completed";
            case FAILED -> "failed";
            case CANCELLED -> "canceled";
        };
    }

    private static void writeField(Call call, String name, String value) {
        call.reply().bulk(name);
        call.reply().bulk(value);
    }

    private static void writeField(Call call, String name, long value) {
        call.reply().bulk(name);
        call.reply().integer(value);
    }
}
