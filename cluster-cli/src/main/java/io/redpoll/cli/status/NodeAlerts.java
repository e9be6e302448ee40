package io.redpoll.cli.status;

import io.redpoll.cli.status.Checkup.Finding;
import io.redpoll.cli.status.Checkup.Kind;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds limits that a node has reached or will soon reach, from its INFO. Uses the same rules as the alerts in
/// `deploy/monitoring/alerts.yaml`, but without their delay.
final class NodeAlerts {
    /// The sections of INFO that the rules need.
    static final String[] INFO_SECTIONS = {"clients", "memory", "persistence", "replication", "tls"};

    /// Alert thresholds, as fractions of the respective limit.
    static final double MEMORY_RATIO_MAX = 0.9;

    static final double SYSTEM_MEMORY_RATIO_MAX = 0.95;
    static final double CONNECTIONS_RATIO_MAX = 0.9;

    static final double DISK_FREE_RATIO_MIN = 0.15;
    static final int CERT_VALIDITY_SECONDS_MIN = 14 * 24 * 3600;

    static final int REPLICA_LAG_SECONDS_MAX = 10;

    /// The alert threshold for a replica's lag in bytes. A replica can be far behind even if its master has just heard
    /// from it.
    static final long REPLICA_LAG_BYTES_MAX = 100_000_000;

    private static final Pattern ONLINE_REPLICA_PATTERN =
            Pattern.compile("ip=(?<host>.*),port=(?<port>\\d+),state=online,offset=(?<offset>\\d+),lag=(?<lag>\\d+)");

    private final HostAndPort node;
    private final Map<String, String> info;
    private final List<Finding> findings = new ArrayList<>();

    private NodeAlerts(HostAndPort node, Map<String, String> info) {
        this.node = node;
        this.info = info;
    }

    /// @param info the fields of the node's INFO; rules whose fields are missing are skipped
    static List<Finding> findAlerts(HostAndPort node, Map<String, String> info) {
        var alerts = new NodeAlerts(node, info);
        alerts.checkMemory();
        alerts.checkSystemMemory();
        alerts.checkConnections();
        alerts.checkLastFileWrite("rdb_last_bgsave_status", "BGSAVE");
        alerts.checkLastFileWrite("aof_last_bgrewrite_status", "BGREWRITEAOF");
        alerts.checkDiskFull();
        alerts.checkDiskSpace();
        alerts.checkCertificateExpiry("server", "TLS certificate");
        alerts.checkCertificateExpiry("ca", "certificate authority");
        alerts.checkReplicas();
        return alerts.findings;
    }

    private void checkMemory() {
        double used = infoRatio("used_memory", "maxmemory");
        if (used <= MEMORY_RATIO_MAX || !"noeviction".equals(info.get("maxmemory_policy"))) {
            return;
        }
        boolean isFull = used >= 1 && "master".equals(info.get("role"));
        addFinding(
                isFull ? Kind.PROBLEM : Kind.WARNING,
                "has used %.0f %% of maxmemory%s".formatted(100 * used, isFull ? ", and refuses writes" : ""),
                "When it is full, writes are refused with an OOM error. Raise maxmemory and the container's limit, delete"
                        + " keys, add a shard, or let keys be evicted with maxmemory-policy.");
    }

    private void checkSystemMemory() {
        double used = infoRatio("used_memory_rss", "total_system_memory");
        if (used > SYSTEM_MEMORY_RATIO_MAX) {
            addFinding(
                    Kind.WARNING,
                    "uses %.0f %% of the memory of its machine or container".formatted(100 * used),
                    "The system will soon kill the process. Lower maxmemory now with CONFIG SET, or raise the memory"
                            + " limit of the container.");
        }
    }

    private void checkConnections() {
        double used = infoRatio("connected_clients", "maxclients");
        if (used > CONNECTIONS_RATIO_MAX) {
            addFinding(
                    used >= 1 ? Kind.PROBLEM : Kind.WARNING,
                    "has %.0f %% of its connections in use".formatted(100 * used),
                    "Above maxclients, new connections are refused. CLIENT LIST shows who holds them: often a pool"
                            + " without a limit. Set timeout, or raise maxclients.");
        }
    }

    private void checkDiskFull() {
        if ("err".equals(info.get("aof_last_write_status"))) {
            addFinding(
                    Kind.PROBLEM,
                    "refuses writes because its disk is full",
                    "Free space or enlarge the disk. Writes then continue by themselves.");
        }
    }

    /// @param statusField the INFO field with the result of the last attempt to write a file
    /// @param retryCommand the command that retries the write
    private void checkLastFileWrite(String statusField, String retryCommand) {
        if ("err".equals(info.get(statusField))) {
            addFinding(
                    Kind.PROBLEM,
                    "cannot write its data to the disk",
                    "Its log says which file failed and why: mostly, the disk is full. When there is room, "
                            + retryCommand + " clears this problem.");
        }
    }

    private void checkDiskSpace() {
        double free = infoRatio("disk_free_bytes", "disk_total_bytes");
        if (infoNumber("disk_total_bytes") > 0 && free < DISK_FREE_RATIO_MIN) {
            addFinding(
                    Kind.WARNING,
                    "has %.0f %% of its disk left".formatted(100 * free),
                    "A rewrite of the append-only file needs as much room as the data itself. Enlarge the disk, or remove"
                            + " other files from it. BGREWRITEAOF helps if the file is much larger than the data.");
        }
    }

    /// @param kind `server` or `ca`, as in the names of the INFO fields
    private void checkCertificateExpiry(String kind, String name) {
        var text = info.getOrDefault("tls_" + kind + "_cert_expires_in_seconds", "0"); // 0 without TLS
        long seconds = text.matches("-?\\d{1,18}") ? Long.parseLong(text) : 0;
        if (seconds != 0 && seconds < CERT_VALIDITY_SECONDS_MIN) {
            addFinding(
                    seconds < 0 ? Kind.PROBLEM : Kind.WARNING,
                    "has a %s that %s"
                            .formatted(
                                    name,
                                    seconds < 0 ? "has expired" : "expires in %d days".formatted(seconds / 86_400)),
                    "Clients then refuse to connect. Replace the files that tls-cert-file, tls-key-file and tls-ca-cert-file name. They are read again"
                            + " without a restart.");
        }
    }

    /// Checks the online replicas of a master. A replica that is still in a full sync is skipped, because [Checkup]
    /// reports it as not linked.
    private void checkReplicas() {
        for (int i = 0; info.containsKey("slave" + i); i++) {
            var replica = ONLINE_REPLICA_PATTERN.matcher(info.get("slave" + i));
            if (replica.matches()) {
                checkReplicaLag(replica);
            }
        }
    }

    private void checkReplicaLag(Matcher replica) {
        long seconds = Long.parseLong(replica.group("lag"));
        long bytes = (long) infoNumber("master_repl_offset") - Long.parseLong(replica.group("offset"));
        if (seconds > REPLICA_LAG_SECONDS_MAX || bytes > REPLICA_LAG_BYTES_MAX) {
            addFinding(
                    Kind.WARNING,
                    "has a replica that is %s behind: %s:%s"
                            .formatted(
                                    seconds > REPLICA_LAG_SECONDS_MAX ? seconds + " s" : bytes / 1_000_000 + " MB",
                                    replica.group("host"),
                                    replica.group("port")),
                    "These writes would be lost if the master failed. Look for a slow disk, a busy processor or a slow"
                            + " network at the replica.");
        }
    }

    private void addFinding(Kind kind, String text, String remedy) {
        findings.add(new Finding(kind, "node %s %s".formatted(node.displayText(), text), remedy));
    }

    /// The ratio of the INFO fields `used` and `limit`; 0 if there is no limit.
    private double infoRatio(String used, String limit) {
        double most = infoNumber(limit);
        return most > 0 ? infoNumber(used) / most : 0;
    }

    private double infoNumber(String field) {
        var value = info.getOrDefault(field, "");
        return value.matches("\\d{1,18}") ? Double.parseDouble(value) : 0;
    }
}
