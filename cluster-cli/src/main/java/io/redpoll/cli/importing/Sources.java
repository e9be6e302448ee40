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
    private static final Pattern IMPORTING_SLOT = Pattern.compile("\\[(\\d{1,5})-<-");

    /// Finds the masters by asking the server that `--from` names.
    static Sources discover(SourceAddress source, Credentials credentials) {
        try (var asked = connect(source, credentials)) {
            var mode = readInfoField(asked, "server", "redis_mode");
            if (mode == null) {
                mode = readInfoField(asked, "server", "server_mode"); // Valkey
            }
            return switch (mode == null ? "" : mode) {
                case "sentinel" -> ofSingleMaster(monitoredMaster(asked, source));
                case "cluster" -> ofCluster(asked, credentials);
                default -> ofSingleMaster(masterAddressOf(asked));
            };
        }
    }

    private static Sources ofCluster(ServerConnection asked, Credentials credentials) {
        var masters = ClusterMasters.readSlotsByMaster(asked);
        masters.forEach((master, slots) -> {
            try (var client = new ServerConnection(master, credentials)) {
                IMPORTING_SLOT
                        .matcher(String.valueOf(client.call(List.of("CLUSTER", "NODES"))))
                        .results()
                        .forEach(move -> slots.set(Integer.parseInt(move.group(1))));
            }
        });
        return new Sources(masters, true);
    }

    /// A sentinel may have no password even if its master has one.
    private static ServerConnection connect(SourceAddress source, Credentials credentials) {
        try {
            return new ServerConnection(source.address(), credentials);
        } catch (OperatorException e) {
            if (source.password() != null && String.valueOf(e.getMessage()).contains("without any password")) {
                return new ServerConnection(source.address(), credentials.of(null, null, source.isEncrypted()));
            }
            throw e;
        }
    }

    private static Sources ofSingleMaster(HostAndPort master) {
        var all = new BitSet(HashSlot.COUNT);
        all.set(0, HashSlot.COUNT);
        return new Sources(Map.of(master, all), false);
    }

    /// The address of the asked server or, if it is a replica, of its master, so that the latest writes are not missed.
    private static HostAndPort masterAddressOf(ServerConnection asked) {
        var host = readInfoField(asked, "replication", "master_host");
        var port = readInfoField(asked, "replication", "master_port");
        return host == null || port == null ? asked.address() : AddressParser.parse(host + ":" + port);
    }

    private static HostAndPort monitoredMaster(ServerConnection sentinel, SourceAddress source) {
        var names = new ArrayList<String>();
        if (sentinel.call(List.of("SENTINEL", "MASTERS")) instanceof List<?> masters) {
            for (var master : masters) {
                if (master instanceof List<?> pairs && pairs.size() > 1) {
                    names.add(String.valueOf(pairs.get(1)));
                }
            }
        }
        var name = source.masterName();
        if (name.isEmpty() && names.size() == 1) {
            name = names.getFirst();
        }
        if (!names.contains(name)) {
            throw new OperatorException("the sentinel %s watches %s: name one of them, as in redis://%s/%s"
                    .formatted(
                            source.address().displayText(),
                            names.isEmpty() ? "no master" : String.join(", ", names),
                            source.address().displayText(),
                            names.isEmpty() ? "NAME" : names.getFirst()));
        }
        if (sentinel.call(List.of("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)) instanceof List<?> address
                && address.size() == 2) {
            return AddressParser.parse(address.get(0) + ":" + address.get(1));
        }
        throw new OperatorException(
                "the sentinel " + source.address().displayText() + " does not know where " + name + " is");
    }

    /// A line of INFO; null if the server has no such line.
    static @Nullable String readInfoField(ServerConnection asked, String section, String name) {
        return String.valueOf(asked.call(List.of("INFO", section)))
                .lines()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> line.substring(name.length() + 1))
                .findFirst()
                .orElse(null);
    }
}
