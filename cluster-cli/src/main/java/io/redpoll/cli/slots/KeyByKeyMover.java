package io.redpoll.cli.slots;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.cluster.SlotPlan.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/// Completes key-by-key slot migrations that another tool, such as redis-cli, has left unfinished.
final class KeyByKeyMover {
    private static final int PARALLEL_SLOTS_MAX = 8;
    private static final int KEYS_PER_MIGRATE = 100;
    private static final int TIMEOUT_MS = 60_000;

    /// The number of attempts. Retries are needed because a key may be written while the last keys are being moved.
    private static final int SLOT_HANDOVER_ATTEMPTS_MAX = 10;

    private final ClusterView view;
    private final Credentials credentials;

    KeyByKeyMover(ClusterView view, Credentials credentials) {
        this.view = view;
        this.credentials = credentials;
    }

    /// @throws OperatorException if a slot could not be moved; others may have been moved
    void executePlan(SlotPlan plan) {
        var pendingSteps = new ConcurrentLinkedQueue<>(plan.steps());
        try (var tasks = new Tasks<Boolean>()) {
            for (int i = 0; i < Math.min(PARALLEL_SLOTS_MAX, plan.steps().size()); i++) {
                tasks.submit(() -> moveQueuedSlots(pendingSteps));
            }
            tasks.awaitAll(() -> {});
        }
    }

    private boolean moveQueuedSlots(Queue<Step> pendingSteps) {
        Map<String, ServerConnection> connectionByNodeId = new HashMap<>();
        try {
            for (var step = pendingSteps.poll(); step != null && !Thread.interrupted(); step = pendingSteps.poll()) {
                moveSlot(
                        step,
                        connectionTo(connectionByNodeId, step.source().getMaster()),
                        connectionTo(connectionByNodeId, step.target().getMaster()));
            }
            return true;
        } catch (OperatorException e) {
            pendingSteps.clear();
            throw e;
        } finally {
            connectionByNodeId.values().forEach(ServerConnection::close);
        }
    }

    private ServerConnection connectionTo(Map<String, ServerConnection> connectionByNodeId, String nodeId) {
        return connectionByNodeId.computeIfAbsent(nodeId, id -> new ServerConnection(view.address(id), credentials));
    }

    private void moveSlot(Step step, ServerConnection source, ServerConnection target) {
        var slot = Integer.toString(step.slot());
        var sourceMasterId = step.source().getMaster();
        var targetMasterId = step.target().getMaster();
        requireNoError(step, call(target, "CLUSTER", "SETSLOT", slot, "IMPORTING", sourceMasterId));
        requireNoError(step, call(source, "CLUSTER", "SETSLOT", slot, "MIGRATING", targetMasterId));
        for (int attempt = 1; ; attempt++) {
            for (var keyBatch = nextKeysInSlot(source, slot);
                    !keyBatch.isEmpty();
                    keyBatch = nextKeysInSlot(source, slot)) {
                requireNoError(
                        step, source.callForBinaryReply(2 * TIMEOUT_MS, migrateCommand(target.address(), keyBatch)));
            }
            var reply = call(source, "CLUSTER", "SETSLOT", slot, "NODE", targetMasterId);
            if (attempt == SLOT_HANDOVER_ATTEMPTS_MAX || !isError(reply)) {
                requireNoError(step, reply);
                return;
            }
        }
    }

    private static @Nullable Object call(ServerConnection client, String... words) {
        return client.callForBinaryReply(
                2 * TIMEOUT_MS,
                List.of(words).stream().map(word -> word.getBytes(UTF_8)).toList());
    }

    private static List<byte[]> nextKeysInSlot(ServerConnection source, String slot) {
        var keys = new ArrayList<byte[]>();
        if (call(source, "CLUSTER", "GETKEYSINSLOT", slot, Integer.toString(KEYS_PER_MIGRATE))
                instanceof List<?> keysReply) {
            keysReply.forEach(key -> keys.add((byte[]) key));
        }
        return keys;
    }

    /// Uses REPLACE, because an interrupted attempt may have copied the key. While the key is still on the source,
    /// only a script that does not declare it can change that copy.
    private List<byte[]> migrateCommand(HostAndPort target, List<byte[]> keys) {
        var words = new ArrayList<String>(List.of("MIGRATE", target.host(), Integer.toString(target.port()), "", "0"));
        words.addAll(List.of(Integer.toString(TIMEOUT_MS), "REPLACE"));
        var password = credentials.password();
        var user = credentials.user();
        if (password != null) {
            words.addAll(user == null ? List.of("AUTH", password) : List.of("AUTH2", user, password));
        }
        words.add("KEYS");
        var command =
                new ArrayList<>(words.stream().map(word -> word.getBytes(UTF_8)).toList());
        command.addAll(keys);
        return command;
    }

    private static boolean isError(@Nullable Object reply) {
        return reply instanceof String text && text.startsWith("(error)");
    }

    private static void requireNoError(Step step, @Nullable Object reply) {
        if (isError(reply)) {
            throw new OperatorException("slot %d did not move from %s to %s: %s. Run the same command again to continue"
                    .formatted(
                            step.slot(), step.source().getName(), step.target().getName(), reply));
        }
    }
}
