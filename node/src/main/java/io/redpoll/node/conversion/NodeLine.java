package io.redpoll.node.conversion;

import com.google.common.base.Splitter;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotRange;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// One node in a `nodes.conf`, as the writer of that file saw it.
///
/// ```text
/// id address flags master|- ping pong config-epoch link [slot | first-last | [slot->-target] | [slot-<-source]] …
/// ```
///
/// @param masterId empty for a master
/// @param configEpoch if two masters claim a slot, the higher one wins. A replica shows that of its master
/// @param migratingTo the id of the target for each slot that is moving away
/// @param importingFrom the id of the source for each slot that is moving here
record NodeLine(
        String id,
        NodeAddress address,
        Set<String> flags,
        String masterId,
        long configEpoch,
        List<SlotRange> slots,
        Map<Integer, String> migratingTo,
        Map<Integer, String> importingFrom) {
    static final Pattern ID = Pattern.compile("[0-9a-f]{40}");

    private static final Pattern OPEN_SLOT = Pattern.compile("\\[([0-9]{1,5})-([<>])-(" + ID + ")]");
    private static final int FIELDS_BEFORE_SLOTS = 8;

    /// @throws IllegalArgumentException with the reason if the line has another format
    static NodeLine parse(String line) {
        var fields = Splitter.on(' ').omitEmptyStrings().splitToList(line);
        if (fields.size() < FIELDS_BEFORE_SLOTS) {
            throw new IllegalArgumentException("it has fewer than " + FIELDS_BEFORE_SLOTS + " fields");
        }
        var slots = new BitSet();
        var migratingTo = new HashMap<Integer, String>();
        var importingFrom = new HashMap<Integer, String>();
        for (var field : fields.subList(FIELDS_BEFORE_SLOTS, fields.size())) {
            var open = OPEN_SLOT.matcher(field);
            if (open.matches() && Integer.parseInt(open.group(1)) < HashSlot.COUNT) {
                (open.group(2).equals(">") ? migratingTo : importingFrom)
                        .put(Integer.parseInt(open.group(1)), open.group(3));
            } else {
                slots.or(SlotRanges.parse(field));
            }
        }
        return new NodeLine(
                requireId(fields.get(0)),
                NodeAddress.parse(fields.get(1)),
                Set.copyOf(Splitter.on(',').splitToList(fields.get(2))),
                fields.get(3).equals("-") ? "" : requireId(fields.get(3)),
                Long.parseLong(fields.get(6)),
                SlotRanges.fromBitSet(slots),
                Map.copyOf(migratingTo),
                Map.copyOf(importingFrom));
    }

    private static String requireId(String text) {
        if (!ID.matcher(text).matches()) {
            throw new IllegalArgumentException("a node id is not 40 hexadecimal digits");
        }
        return text;
    }

    boolean isMaster() {
        return masterId.isEmpty();
    }

    boolean isMasterWithSlots() {
        return isMaster() && !slots.isEmpty();
    }

    /// Whether this node has written the file.
    boolean isMyself() {
        return flags.contains("myself");
    }

    /// Whether the node was still being met, so that its id is only a placeholder.
    boolean isHandshake() {
        return flags.contains("handshake");
    }

    /// Whether the cluster agreed that the node was down, or another node had taken its address.
    boolean isFailed() {
        return flags.contains("fail") || flags.contains("noaddr");
    }

    /// Whether this master has replaced the other one as the owner of some slots.
    boolean supersedes(NodeLine other) {
        return isMaster()
                && other.isMaster()
                && configEpoch > other.configEpoch
                && SlotRanges.of(slots).intersects(SlotRanges.of(other.slots));
    }

    NodeLine withMoreSlots(List<SlotRange> more) {
        var all = SlotRanges.of(slots);
        all.or(SlotRanges.of(more));
        return new NodeLine(
                id, address, flags, masterId, configEpoch, SlotRanges.fromBitSet(all), migratingTo, importingFrom);
    }
}
