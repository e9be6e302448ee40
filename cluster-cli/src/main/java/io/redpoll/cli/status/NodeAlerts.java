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
    static final double MAXMEMORY_USAGE_RATIO_MAX = 0.9;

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
    private final Map<String, String> infoFields;
    private final List<Finding> findings = new ArrayList<>();

    private NodeAlerts(HostAndPort node, Map<String, String> infoFields) {
        this.node = node;
        this.infoFields = infoFields;
    }

    /// @param infoFields the fields of the node's INFO; rules whose fields are missing are skipped
    static List<Finding> findAlerts(HostAndPort node, Map<String, String> infoFields) {
        var alerts = new NodeAlerts(node, infoFields);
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
        double usedRatio = infoRatio("used_memory", "maxmemory");
        if (usedRatio <= MAXMEMORY_USAGE_RATIO_MAX || !"noeviction".equals(infoFields.get("maxmemory_policy"))) {
            return;
        }
        boolean isFull = usedRatio >= 1 && "master".equals(infoFields.get("role"));
        addFinding(
                isFull ? Kind.PROBLEM : Kind.WARNING,
                "has used %.0f %% of maxmemory%s".formatted(100 * usedRatio, isFull ? ", and refuses writes" : ""),
                "When it is full, writes are refused with an OOM error. Raise maxmemory and the container's limit, delete"
                        + " keys, add a shard, or let keys be evicted with maxmemory-policy.");
    }

    private void checkSystemMemory() {
        double usedRatio = infoRatio("used_memory_rss", "total_system_memory");
        if (usedRatio > SYSTEM_MEMORY_RATIO_MAX) {
            addFinding(
                    Kind.WARNING,
                    "uses %.0f %% of the memory of its machine or container".formatted(100 * usedRatio),
                    "The system will soon kill the process. Lower maxmemory now with CONFIG SET, or raise the memory"
                            + " limit of the container.");
        }
    }

    private void checkConnections() {
        double usedRatio = infoRatio("connected_clients", "maxclients");
        if (usedRatio > CONNECTIONS_RATIO_MAX) {
            addFinding(
                    usedRatio >= 1 ? Kind.PROBLEM : Kind.WARNING,
                    "has %.0f %% of its connections in use".formatted(100 * usedRatio),
                    "Above maxclients, new connections are refused. CLIENT LIST shows who holds them: often a pool"
                            + " without a limit. Set timeout, or raise maxclients.");
        }
    }

    private void checkDiskFull() {
        if ("err".equals(infoFields.get("aof_last_write_status"))) {
            addFinding(
                    Kind.PROBLEM,
                    "refuses writes because its disk is full",
                    "Free space or enlarge the disk. Writes then continue by themselves.");
        }
    }

    /// @param statusField the INFO field with the result of the last attempt to write a file
    /// @param retryCommand the command that retries the write
    private void checkLastFileWrite(String statusField, String retryCommand) {
        if ("err".equals(infoFields.get(statusField))) {
            addFinding(
                    Kind.PROBLEM,
                    "cannot write its data to the disk",
                    "Its log says which file failed and why: mostly, the disk is full. When there is room, "
                            + retryCommand + " clears this problem.");
        }
    }

    private void checkDiskSpace() {
        double freeRatio = infoRatio("disk_free_bytes", "disk_total_bytes");
        if (infoNumber("disk_total_bytes") > 0 && freeRatio < DISK_FREE_RATIO_MIN) {
            addFinding(
                    Kind.WARNING,
                    "has %.0f %% of its disk left".formatted(100 * freeRatio),
                    "A rewrite of the append-only file needs as much room as the data itself. Enlarge the disk, or remove"
                            + " other files from it. BGREWRITEAOF helps if the file is much larger than the data.");
        }
    }

    /// @param infoFieldInfix `server` or `ca`, as in the names of the INFO fields
    private void checkCertificateExpiry(String infoFieldInfix, String certificateDescription) {
        var text = infoFields.getOrDefault("tls_" + infoFieldInfix + "_cert_expires_in_seconds", "0"); // 0 without TLS
        long secondsUntilExpiry = text.matches("-?\\d{1,18}") ? Long.parseLong(text) : 0;
        if (secondsUntilExpiry != 0 && secondsUntilExpiry < CERT_VALIDITY_SECONDS_MIN) {
            addFinding(
                    secondsUntilExpiry < 0 ? Kind.PROBLEM : Kind.WARNING,
                    "has a %s that %s"
                            .formatted(
                                    certificateDescription,
                                    secondsUntilExpiry < 0
                                            ? "has expired"
                                            : "expires in %d days".formatted(secondsUntilExpiry / 86_400)),
                    "Clients then refuse to connect. Replace the files that tls-cert-file, tls-key-file and tls-ca-cert-file name. They are read again"
                            + " without a restart.");
        }
    }

    /// Checks the online replicas of a master. A replica that is still in a full sync is skipped, because [Checkup]
    /// reports it as not linked.
    private void checkReplicas() {
        for (int i = 0; infoFields.containsKey("slave" + i); i++) {
            var replicaLineMatcher = ONLINE_REPLICA_PATTERN.matcher(infoFields.get("slave" + i));
            if (replicaLineMatcher.matches()) {
                checkReplicaLag(replicaLineMatcher);
            }
        }
    }

    private void checkReplicaLag(Matcher replicaLineMatcher) {
        long lagSeconds = Long.parseLong(replicaLineMatcher.group("lag"));
        long lagBytes = (long) infoNumber("master_repl_offset") - Long.parseLong(replicaLineMatcher.group("offset"));
        if (lagSeconds > REPLICA_LAG_SECONDS_MAX || lagBytes > REPLICA_LAG_BYTES_MAX) {
            addFinding(
                    Kind.WARNING,
                    "has a replica that is %s behind: %s:%s"
                            .formatted(
                                    lagSeconds > REPLICA_LAG_SECONDS_MAX
                                            ? lagSeconds + " s"
                                            : lagBytes / 1_000_000 + " MB",
                                    replicaLineMatcher.group("host"),
                                    replicaLineMatcher.group("port")),
                    "These writes would be lost if the master failed. Look for a slow disk, a busy processor or a slow"
                            + " network at the replica.");
        }
    }

    private void addFinding(Kind kind, String text, String remedy) {
        findings.add(new Finding(kind, "node %s %s".formatted(node.displayText(), text), remedy));
    }

    /// The ratio of the INFO fields `usedFieldName` and `limitFieldName`; 0 if there is no limit.
    private double infoRatio(String usedFieldName, String limitFieldName) {
        double limitValue = infoNumber(limitFieldName);
        return limitValue > 0 ? infoNumber(usedFieldName) / limitValue : 0;
    }

    private double infoNumber(String field) {
        var value = infoFields.getOrDefault(field, "");
        return value.matches("\\d{1,18}") ? Double.parseDouble(value) : 0;
    }
}
