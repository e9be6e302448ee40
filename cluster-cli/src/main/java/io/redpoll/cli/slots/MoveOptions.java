package io.redpoll.cli.slots;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Approval;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.cli.terminal.TextTable;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.cluster.SlotRanges;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The common part of all commands that move slots: they show a plan, ask for confirmation, and show the progress.
public final class MoveOptions {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    @Mixin
    private Approval approval = new Approval();

    @Option(names = "--dry-run", description = "Show the plan and change nothing.")
    private boolean isDryRun;

    @Option(
            names = "--max-rate",
            paramLabel = "MB",
            description = "How many megabytes of keys each master sends in a second at most (default: no limit).")
    private int megabytesPerSecondMax = SlotMover.NO_RATE_LIMIT;

    @Mixin
    private ClusterOptions clusterOptions = new ClusterOptions();

    /// Options for a command that is not started from the command line. It does not ask for confirmation.
    public static MoveOptions of(ClusterOptions clusterOptions, boolean isDryRun) {
        var moveOptions = new MoveOptions();
        moveOptions.approval = Approval.alreadyGiven();
        moveOptions.isDryRun = isDryRun;
        moveOptions.clusterOptions = clusterOptions;
        return moveOptions;
    }

    public ClusterOptions clusterOptions() {
        return clusterOptions;
    }

    public boolean isDryRun() {
        return isDryRun;
    }

    /// Waits for slots that are moving, and completes interrupted moves, unless this is a dry run.
    ///
    /// @return the cluster afterwards
    public ClusterView finishPendingMoves(Terminal terminal, Sentinels sentinels) {
        var initialView = sentinels.viewWithoutStatuses();
        if (isDryRun) {
            if (!clusterOptions.isJsonOutput()
                    && initialView.map().getMovesCount() + initialView.map().getTransfersCount() > 0) {
                terminal.printLine("Some slots are moving already. These come first, and the plan is then made again");
            }
            return initialView;
        }
        var view = waitIfMigrationsRunning(terminal, initialView) ? sentinels.newestViewWithoutStatuses() : initialView;
        var unfinishedMoves = SlotPlan.ofUnfinishedMoves(view.map());
        if (unfinishedMoves.steps().isEmpty()) {
            return view;
        }
        if (!clusterOptions.isJsonOutput()) {
            terminal.printLine("%d slots are only partly moved; these come first"
                    .formatted(unfinishedMoves.steps().size()));
        }
        new KeyByKeyMover(view, clusterOptions.credentials()).executePlan(unfinishedMoves);
        return sentinels.newestViewWithoutStatuses();
    }

    /// Waits for migrations that other commands have started.
    ///
    /// @return whether there were any
    private boolean waitIfMigrationsRunning(Terminal terminal, ClusterView view) {
        var masters = view.map().getShardsList().stream()
                .map(shard -> view.address(shard.getMaster()))
                .toList();
        for (boolean hasWaited = false; ; hasWaited = true) {
            var activeMigrations = Parallel.mapInParallel(masters, this::runningMigrations).stream()
                    .flatMap(List::stream)
                    .toList();
            if (activeMigrations.isEmpty()) {
                return hasWaited;
            }
            if (!clusterOptions.isJsonOutput()) {
                terminal.showProgress(
                        "%s slots are moving already. Waiting for them; CLUSTER CANCELSLOTMIGRATIONS would cancel them"
                                .formatted(Terminal.formatNumber(activeMigrations.stream()
                                        .mapToLong(Migration::remainingSlotCount)
                                        .sum())));
            }
            Pause.sleep(POLL_INTERVAL);
        }
    }

    private List<Migration> runningMigrations(HostAndPort master) {
        try (var client = new ServerConnection(master, clusterOptions.credentials())) {
            return Migration.readAll(client).stream()
                    .filter(migration -> !migration.hasEnded())
                    .toList();
        } catch (OperatorException silent) {
            return List.of(); // if the command needs this master, it will fail and say so
        }
    }

    /// Shows a plan, and carries it out after confirmation. If the command is repeated, it plans only the moves
    /// that are left.
    ///
    /// @return whether the cluster has the planned state
    public boolean confirmAndRun(Terminal terminal, ClusterView view, SlotPlan plan) {
        return confirmAndRun(terminal, view, plan, "Run the same command again to continue");
    }

    /// Shows a plan, and carries it out after confirmation.
    ///
    /// @param adviceOnFailure what the operator can do if some slots could not be moved
    /// @return whether everything is as planned
    boolean confirmAndRun(Terminal terminal, ClusterView view, SlotPlan plan, String adviceOnFailure) {
        if (!clusterOptions.isJsonOutput()) {
            showPlan(terminal, plan);
        }
        if (isDryRun) {
            printResult(terminal, plan, 0, 0);
            return true;
        }
        if (!plan.steps().isEmpty() && !approval.confirm(terminal, "Move these slots?")) {
            return false;
        }
        long startNs = System.nanoTime();
        long movedKeyCount;
        try {
            movedKeyCount = executePlan(terminal, view, plan);
        } catch (OperatorException failure) {
            throw new OperatorException(failure.getMessage() + ". " + adviceOnFailure);
        }
        printResult(terminal, plan, movedKeyCount, (System.nanoTime() - startNs) / 1_000_000);
        return true;
    }

    private static void showPlan(Terminal terminal, SlotPlan plan) {
        if (plan.steps().isEmpty()) {
            terminal.printLine("No slot has to move.");
            return;
        }
        var table = new TextTable("from", "to", ">slots", "which");
        plan.slotsBySourceAndTarget()
                .forEach((shards, slots) -> table.addRow(
                        shards.getFirst(),
                        shards.getLast(),
                        slots.cardinality(),
                        SlotRanges.format(SlotRanges.fromBitSet(slots))));
        table.print(terminal);
    }

    private long executePlan(Terminal terminal, ClusterView view, SlotPlan plan) {
        var mover = new SlotMover(view, clusterOptions.credentials(), megabytesPerSecondMax);
        int totalSlotCount = plan.steps().size();
        long startNs = System.nanoTime();
        mover.executePlan(plan, () -> {
            if (!clusterOptions.isJsonOutput() && totalSlotCount > 0) {
                terminal.showProgress(progressText(mover, totalSlotCount, (System.nanoTime() - startNs) / 1e9));
            }
        });
        return mover.movedKeyCount();
    }

    private static String progressText(SlotMover mover, int totalSlots, double elapsedSeconds) {
        int movedSlotCount = mover.movedSlotCount();
        String bar = "#".repeat(20 * movedSlotCount / totalSlots) + ".".repeat(20 - 20 * movedSlotCount / totalSlots);
        String timeLeftText = movedSlotCount == 0 || movedSlotCount == totalSlots
                ? ""
                : ", %.0f s left".formatted(elapsedSeconds / movedSlotCount * (totalSlots - movedSlotCount));
        return "[%s] %s of %s slots, %s keys%s"
                .formatted(
                        bar,
                        Terminal.formatNumber(movedSlotCount),
                        Terminal.formatNumber(totalSlots),
                        Terminal.formatNumber(mover.movedKeyCount()),
                        timeLeftText);
    }

    private void printResult(Terminal terminal, SlotPlan plan, long movedKeyCount, long elapsedMs) {
        if (clusterOptions.isJsonOutput()) {
            var result = Json.newObject();
            var movesJson = result.putArray("moves");
            plan.slotsBySourceAndTarget()
                    .forEach((shards, slots) -> movesJson
                            .addObject()
                            .put("from", shards.getFirst())
                            .put("to", shards.getLast())
                            .put("count", slots.cardinality())
                            .put("slots", SlotRanges.format(SlotRanges.fromBitSet(slots))));
            Json.print(terminal, result.put("keys", movedKeyCount).put("milliseconds", elapsedMs));
        } else if (!isDryRun && !plan.steps().isEmpty()) {
            terminal.printLine("%s %s slots with %s keys moved in %.1f s"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            Terminal.formatNumber(plan.steps().size()),
                            Terminal.formatNumber(movedKeyCount),
                            elapsedMs / 1e3));
        }
    }
}
