package io.redpoll.cli.importing;

import io.redpoll.cli.cluster.ClusterMasters;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the masters of a Redis or Valkey deployment: a single server, the master that a sentinel names, or all masters
/// of a cluster.
///
/// @param slotsByMaster the slots of each master, including slots that are moving to it key by key; all slots if the
///     source is not a cluster. If a master has keys of other slots, they are old or incomplete copies.
record Sources(Map<HostAndPort, BitSet> slotsByMaster, boolean isCluster) {
    /// A slot in CLUSTER NODES whose keys are moving to the node that replies.
    private static final Pattern IMPORTING_SLOT_PATTERN = Pattern.compile("\\[(\\d{1,5})-<-");

    /// Finds the masters by asking the server that `--from` names.
    static Sources discover(SourceAddress source, Credentials credentials) {
        try (var connection = connect(source, credentials)) {
            var mode = readInfoField(connection, "server", "redis_mode");
            if (mode == null) {
                mode = readInfoField(connection, "server", "server_mode"); // Valkey
            }
            return switch (mode == null ? "" : mode) {
                case "sentinel" -> ofSingleMaster(monitoredMaster(connection, source));
                case "cluster" -> ofCluster(connection, credentials);
                default -> ofSingleMaster(masterAddressOf(connection));
            };
        }
    }

    private static Sources ofCluster(ServerConnection connection, Credentials credentials) {
        var slotsByMaster = ClusterMasters.readSlotsByMaster(connection);
        slotsByMaster.forEach((master, slots) -> {
            try (var client = new ServerConnection(master, credentials)) {
                IMPORTING_SLOT_PATTERN
                        .matcher(String.valueOf(client.call(List.of("CLUSTER", "NODES"))))
                        .results()
                        .forEach(move -> slots.set(Integer.parseInt(move.group(1))));
            }
        });
        return new Sources(slotsByMaster, true);
    }

    /// A sentinel may have no password even if its master has one.
    private static ServerConnection connect(SourceAddress source, Credentials credentials) {
        try {
            return new ServerConnection(source.address(), credentials);
        } catch (OperatorException e) {
            if (source.password() != null && String.valueOf(e.getMessage()).contains("without any password")) {
                return new ServerConnection(source.address(), credentials.forOtherServer(null, null, source.usesTls()));
            }
            throw e;
        }
    }

    private static Sources ofSingleMaster(HostAndPort master) {
        var allSlots = new BitSet(HashSlot.COUNT);
        allSlots.set(0, HashSlot.COUNT);
        return new Sources(Map.of(master, allSlots), false);
    }

    /// The address of the asked server or, if it is a replica, of its master, so that the latest writes are not missed.
    private static HostAndPort masterAddressOf(ServerConnection connection) {
        var host = readInfoField(connection, "replication", "master_host");
        var port = readInfoField(connection, "replication", "master_port");
        return host == null || port == null ? connection.address() : AddressParser.parse(host + ":" + port);
    }

    private static HostAndPort monitoredMaster(ServerConnection sentinel, SourceAddress source) {
        var masterNames = new ArrayList<String>();
        if (sentinel.call(List.of("SENTINEL", "MASTERS")) instanceof List<?> masters) {
            for (var master : masters) {
                if (master instanceof List<?> pairs && pairs.size() > 1) {
                    masterNames.add(String.valueOf(pairs.get(1)));
                }
            }
        }
        var masterName = source.sentinelMasterName();
        if (masterName.isEmpty() && masterNames.size() == 1) {
            masterName = masterNames.getFirst();
        }
        if (!masterNames.contains(masterName)) {
            throw new OperatorException("the sentinel %s watches %s: name one of them, as in redis://%s/%s"
                    .formatted(
                            source.address().displayText(),
                            masterNames.isEmpty() ? "no master" : String.join(", ", masterNames),
                            source.address().displayText(),
                            masterNames.isEmpty() ? "NAME" : masterNames.getFirst()));
        }
        if (sentinel.call(List.of("SENTINEL", "GET-MASTER-ADDR-BY-NAME", masterName)) instanceof List<?> address
                && address.size() == 2) {
            return AddressParser.parse(address.get(0) + ":" + address.get(1));
        }
        throw new OperatorException(
                "the sentinel " + source.address().displayText() + " does not know where " + masterName + " is");
    }

    /// A line of INFO; null if the server has no such line.
    static @Nullable String readInfoField(ServerConnection connection, String section, String fieldName) {
        return String.valueOf(connection.call(List.of("INFO", section)))
                .lines()
                .filter(line -> line.startsWith(fieldName + ":"))
                .map(line -> line.substring(fieldName.length() + 1))
                .findFirst()
                .orElse(null);
    }
}
