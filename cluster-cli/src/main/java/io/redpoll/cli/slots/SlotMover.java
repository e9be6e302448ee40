package io.redpoll.cli.slots;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Cleanup;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Makes nodes move slots to other shards (CLUSTER MIGRATESLOTS), on all sources in parallel, and waits for them. If it
/// is interrupted, or one source fails, it cancels the migrations that it has begun.
final class SlotMover {
    static final int NO_RATE_LIMIT = 0;

    private static final long POLL_INTERVAL_MS = 100;

    private final ClusterView view;
    private final Credentials credentials;
    private final int megabytesPerSecondMax;
    private final AtomicLong movedSlotCount = new AtomicLong();
    private final AtomicLong movedKeyCount = new AtomicLong();

    /// The migrations that this object has begun.
    private final Queue<Begun> startedMigrations = new ConcurrentLinkedQueue<>();

    private record Begun(HostAndPort sourceMaster, String migrationName) {}

    /// @param megabytesPerSecondMax the rate limit for each source; [#NO_RATE_LIMIT] for none
    SlotMover(ClusterView view, Credentials credentials, int megabytesPerSecondMax) {
        this.view = view;
        this.credentials = credentials;
        this.megabytesPerSecondMax = megabytesPerSecondMax;
    }

    /// Number of slots that have moved.
    int movedSlotCount() {
        return movedSlotCount.intValue();
    }

    /// Number of keys that have moved.
    long movedKeyCount() {
        return movedKeyCount.get();
    }

    /// @param onProgress called once a second, and at the end
    /// @throws OperatorException if a slot could not be moved; others may have been moved
    void executePlan(SlotPlan plan, Runnable onProgress) {
        Map<ShardEntry, Map<ShardEntry, BitSet>> slotsBySourceAndTarget = new LinkedHashMap<>();
        for (var step : plan.steps()) {
            slotsBySourceAndTarget
                    .computeIfAbsent(step.source(), source -> new LinkedHashMap<>())
                    .computeIfAbsent(step.target(), target -> new BitSet())
                    .set(step.slot());
        }
        try (var _ = new Cleanup(this::cancelMigrations);
                var tasks = new Tasks<Boolean>()) {
            slotsBySourceAndTarget.forEach((source, targets) -> tasks.submit(() -> migrateFromSource(source, targets)));
            tasks.awaitAll(onProgress);
            startedMigrations.clear();
        }
    }

    private synchronized void cancelMigrations() {
        for (var migration = startedMigrations.poll(); migration != null; migration = startedMigrations.poll()) {
            try (var client = new ServerConnection(migration.sourceMaster, credentials)) {
                client.call(List.of("CLUSTER", "MIGRATION", "CANCEL", "ID", migration.migrationName));
            } catch (OperatorException silent) {
                // The source does not answer. The next command that moves slots waits for its migrations.
            }
        }
    }

    private boolean migrateFromSource(ShardEntry source, Map<ShardEntry, BitSet> slotsByTarget)
            throws InterruptedException {
        var address = view.address(source.getMaster());
        try (var client = new ServerConnection(address, credentials)) {
            if (client.call(migrateSlotsCommand(slotsByTarget)) instanceof String reply && !reply.equals("OK")) {
                throw moveFailure(source, reply);
            }
            var ownMigrationNames = namesOfRequestedMigrations(Migration.readAll(client), slotsByTarget);
            ownMigrationNames.forEach(name -> startedMigrations.add(new Begun(address, name)));
            int totalSlotCount = slotsByTarget.values().stream()
                    .mapToInt(BitSet::cardinality)
                    .sum();
            long reportedSlotCount = 0;
            long reportedKeyCount = 0;
            while (true) {
                var migrations = Migration.readAll(client).stream()
                        .filter(migration -> ownMigrationNames.contains(migration.name()))
                        .toList();
                requireNoFailure(source, migrations, slotsByTarget.size());
                long remainingSlotCount = migrations.stream()
                        .mapToLong(Migration::remainingSlotCount)
                        .sum();
                long keysMovedSoFar =
                        migrations.stream().mapToLong(Migration::movedKeyCount).sum();
                movedSlotCount.addAndGet(totalSlotCount - remainingSlotCount - reportedSlotCount);
                movedKeyCount.addAndGet(keysMovedSoFar - reportedKeyCount);
                reportedSlotCount = totalSlotCount - remainingSlotCount;
                reportedKeyCount = keysMovedSoFar;
                if (remainingSlotCount == 0) {
                    return true;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
            }
        }
    }

    private List<String> migrateSlotsCommand(Map<ShardEntry, BitSet> slotsByTarget) {
        var command = new ArrayList<>(List.of("CLUSTER", "MIGRATESLOTS"));
        slotsByTarget.forEach((target, wanted) -> {
            command.add("SLOTSRANGE");
            for (var range : SlotRanges.fromBitSet(wanted)) {
                command.add(Integer.toString(range.getFirst()));
                command.add(Integer.toString(range.getLast()));
            }
            command.addAll(List.of("NODE", target.getMaster()));
        });
        if (megabytesPerSecondMax != NO_RATE_LIMIT) {
            command.addAll(List.of("MAXRATE", Integer.toString(megabytesPerSecondMax)));
        }
        return command;
    }

    /// The names of the migrations that this command has started. They are found by slots and target, because other
    /// clients may have started more migrations since.
    private static Set<String> namesOfRequestedMigrations(
            List<Migration> migrationsNewestFirst, Map<ShardEntry, BitSet> slotsByTarget) {
        var names = new HashSet<String>();
        slotsByTarget.forEach((target, wanted) -> migrationsNewestFirst.stream()
                .filter(migration -> migration.movesExactlySlotsTo(wanted, target.getMaster()))
                .findFirst()
                .ifPresent(migration -> names.add(migration.name())));
        return names;
    }

    private static void requireNoFailure(ShardEntry source, List<Migration> migrations, int expectedCount) {
        if (migrations.size() < expectedCount) {
            throw moveFailure(source, "its master no longer knows the migration, perhaps because it was restarted");
        }
        migrations.stream().filter(Migration::hasFailed).findFirst().ifPresent(migration -> {
            throw moveFailure(source, migration.failureMessage());
        });
    }

    private static OperatorException moveFailure(ShardEntry source, String reason) {
        return new OperatorException("%s still has some of the slots: %s".formatted(source.getName(), reason));
    }
}
