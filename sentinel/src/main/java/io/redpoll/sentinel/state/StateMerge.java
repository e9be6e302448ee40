package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.Merge;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NamedSettings;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;

/// Adds the masters and settings of another group to a state. Merging the same ones again changes nothing.
///
/// If both groups monitor the same master, the state keeps the entry that knows more. Strict mode comes first, so that
/// a new sentinel, which has not heard of the voters, never replaces them.
record StateMerge(ControlSnapshot ownSnapshot) {
    /// An entry of this size takes no further master, so that a leader with a small heap admits it.
    private static final int ENTRY_SPLIT_THRESHOLD_BYTES = 32 << 10;

    private static final Comparator<Monitored> BY_COMPLETENESS = Comparator.comparing(
            Monitored::getShard,
            Comparator.<ShardEntry, Boolean>comparing(shard -> shard.getStrictReplicas() > 0)
                    .thenComparing(shard -> !shard.getMaster().isEmpty())
                    .thenComparingLong(ShardEntry::getEpoch)
                    .thenComparingLong(ShardEntry::getVotersVersion)
                    .thenComparingInt(ShardEntry::getReplicasCount));

    /// The own masters and settings as entries. A master is in the same entry as its settings.
    List<ControlEntry> toMergeEntries() {
        var mergesByMasterName = new TreeMap<String, Merge.Builder>();
        for (var master : ownSnapshot.getMonitoredList()) {
            mergesByMasterName.put(
                    master.getShard().getName(), Merge.newBuilder().addMonitored(master));
        }
        for (var named : ownSnapshot.getSettingsList()) {
            mergesByMasterName
                    .computeIfAbsent(named.getName(), _ -> Merge.newBuilder())
                    .addSettings(named);
        }
        var entries = new ArrayList<ControlEntry>();
        var entry = ControlEntry.newBuilder().setMerge(Merge.getDefaultInstance());
        for (var masterMerge : mergesByMasterName.values()) {
            if (entry.getMerge().getSerializedSize() >= ENTRY_SPLIT_THRESHOLD_BYTES) {
                entries.add(entry.build());
                entry.clear();
            }
            entry.mergeMerge(masterMerge.build());
        }
        entries.add(entry.build());
        return entries;
    }

    ControlSnapshot mergeWith(Merge other) {
        var mastersByName = new TreeMap<String, Monitored>();
        ownSnapshot
                .getMonitoredList()
                .forEach(master -> mastersByName.put(master.getShard().getName(), master));
        var conflictingNames = new HashSet<String>();
        ownSnapshot.getMap().getShardsList().forEach(shard -> conflictingNames.add(shard.getName()));
        var seenNames = new HashSet<String>();
        for (var master : other.getMonitoredList()) {
            var name = master.getShard().getName();
            if (!seenNames.add(name)) {
                continue; // only in a forged entry, where each repetition would be compared with all nodes
            }
            var ownMaster = mastersByName.get(name);
            if (ownMaster != null
                    && !isSameMaster(ownMaster, master)
                    && !ownMaster.getShard().getMaster().isEmpty()) {
                conflictingNames.add(name);
            } else if (!conflictingNames.contains(name)
                    && (ownMaster == null || BY_COMPLETENESS.compare(master, ownMaster) > 0)) {
                mastersByName.put(name, master);
            }
        }
        var settingsByName = new TreeMap<String, NamedSettings>();
        ownSnapshot.getSettingsList().forEach(named -> settingsByName.put(named.getName(), named));
        other.getSettingsList().stream()
                .filter(named -> !conflictingNames.contains(named.getName()))
                .forEach(named -> settingsByName.merge(named.getName(), named, StateMerge::mergeSettings));
        return ownSnapshot.toBuilder()
                .clearMonitored()
                .addAllMonitored(mastersByName.values())
                .clearSettings()
                .addAllSettings(settingsByName.values())
                .build();
    }

    /// Whether two entries have the same name and a node in common. A node without an id is known by its address.
    static boolean isSameMaster(Monitored one, Monitored other) {
        if (!one.getShard().getName().equals(other.getShard().getName())) {
            return false;
        }
        var nodeIds = new HashSet<String>();
        var addressesWithId = new HashSet<String>();
        var addressesWithoutId = new HashSet<String>();
        for (var node : one.getNodesList()) {
            nodeIds.add(node.getId());
            (node.getId().isEmpty() ? addressesWithoutId : addressesWithId).add(addressOf(node));
        }
        return other.getNodesList().stream()
                .anyMatch(node -> addressesWithoutId.contains(addressOf(node))
                        || (node.getId().isEmpty()
                                ? addressesWithId.contains(addressOf(node))
                                : nodeIds.contains(node.getId())));
    }

    private static String addressOf(NodeEntry node) {
        return node.getHost() + ":" + node.getPort();
    }

    /// The own values stay, unless the other sentinel has started with an edited file: see [SettingsChange].
    private static NamedSettings mergeSettings(NamedSettings own, NamedSettings other) {
        var valuesEditedInFile = Settings.newBuilder();
        other.getSeed().getAllFields().forEach((field, value) -> {
            if (value.equals(other.getCurrent().getField(field))
                    && !value.equals(own.getSeed().getField(field))) {
                valuesEditedInFile.setField(field, value);
            }
        });
        return own.toBuilder()
                .setCurrent(other.getCurrent().toBuilder()
                        .mergeFrom(own.getCurrent())
                        .mergeFrom(valuesEditedInFile.build()))
                .mergeSeed(valuesEditedInFile.build())
                .build();
    }
}
