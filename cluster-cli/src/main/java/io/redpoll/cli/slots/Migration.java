package io.redpoll.cli.slots;

import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.proto.cluster.SlotRanges;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A migration of slots, as its source reports it (CLUSTER GETSLOTMIGRATIONS).
///
/// @param slotRanges each range as `first-last`
/// @param targetNodeId id of the node that gets the slots
/// @param failureMessage why it has ended, if it has failed or was cancelled
record Migration(
        String name,
        String slotRanges,
        String targetNodeId,
        String state,
        String failureMessage,
        long remainingSlotCount,
        long movedKeyCount) {
    /// The migrations that a master has begun, the latest first; none if it does not know the command.
    static List<Migration> readAll(ServerConnection masterConnection) {
        return masterConnection.call(List.of("CLUSTER", "GETSLOTMIGRATIONS")) instanceof List<?> migrationReplies
                ? migrationReplies.stream().map(Migration::parse).toList()
                : List.of();
    }

    private static Migration parse(@Nullable Object reply) {
        Map<String, @Nullable Object> fields = new HashMap<>();
        if (reply instanceof List<?> namesAndValues) {
            for (int i = 0; i + 1 < namesAndValues.size(); i += 2) {
                fields.put(String.valueOf(namesAndValues.get(i)), namesAndValues.get(i + 1));
            }
        }
        return new Migration(
                String.valueOf(fields.get("name")),
                String.valueOf(fields.get("slot_ranges")),
                String.valueOf(fields.get("target_node")),
                String.valueOf(fields.get("state")),
                String.valueOf(fields.get("message")),
                longOrZero(fields.get("remaining_slots")),
                longOrZero(fields.get("moved_keys")));
    }

    private static long longOrZero(@Nullable Object field) {
        return field instanceof Long value ? value : 0;
    }

    boolean movesExactlySlotsTo(BitSet slots, String nodeId) {
        return targetNodeId.equals(nodeId)
                && slotRanges.equals(SlotRanges.fromBitSet(slots).stream()
                        .map(range -> range.getFirst() + "-" + range.getLast())
                        .collect(Collectors.joining(" ")));
    }

    boolean hasFailed() {
        return List.of("failed", "cancelled").contains(state);
    }

    boolean hasEnded() {
        return hasFailed() || state.equals("success");
    }
}
