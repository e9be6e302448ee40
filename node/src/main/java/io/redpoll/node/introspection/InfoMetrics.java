package io.redpoll.node.introspection;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The fields of INFO as metrics with the names and labels that redis_exporter gives them, so that dashboards and
/// alerts made for Redis work. INFO is read once for each scrape.
public final class InfoMetrics implements MultiCollector {
    /// @param infoField the name of the INFO field
    private record Metric(String infoField, String prometheusName, String help) {}

    private static final List<Metric> METRICS_FROM_INFO_FIELDS = List.of(
            new Metric("uptime_in_seconds", "redis_uptime_in_seconds", "Seconds since the start."),
            new Metric("process_id", "redis_process_id", "Process id."),
            new Metric("connected_clients", "redis_connected_clients", "Connections of clients."),
            new Metric("blocked_clients", "redis_blocked_clients", "Clients that wait in a blocking command."),
            new Metric("tracking_clients", "redis_tracking_clients", "Clients with CLIENT TRACKING."),
            new Metric("pubsub_clients", "redis_pubsub_clients", "Clients that are subscribed to something."),
            new Metric("watching_clients", "redis_watching_clients", "Clients with watched keys."),
            new Metric("maxclients", "redis_max_clients", "Limit of connections (maxclients)."),
            new Metric("maxclients", "redis_config_maxclients", "Limit of connections (maxclients)."),
            new Metric("used_memory", "redis_memory_used_bytes", "Bytes of keys and tables."),
            new Metric("used_memory_rss", "redis_memory_used_rss_bytes", "Resident bytes of the process."),
            new Metric("used_memory_peak", "redis_memory_used_peak_bytes", "Most bytes of keys and tables so far."),
            new Metric("used_memory_dataset", "redis_memory_used_dataset_bytes", "Bytes of keys and values alone."),
            new Metric("used_memory_overhead", "redis_memory_used_overhead_bytes", "Bytes of tables alone."),
            new Metric("used_memory_heap", "redpoll_memory_heap_bytes", "Bytes in use of the JVM's heap."),
            new Metric("total_system_memory", "redis_total_system_memory_bytes", "Memory of the container or machine."),
            new Metric("maxmemory", "redis_memory_max_bytes", "Limit of keys and tables (maxmemory); 0 for none."),
            new Metric("maxmemory", "redis_config_maxmemory", "Limit of keys and tables (maxmemory); 0 for none."),
            new Metric(
                    "mem_fragmentation_ratio",
                    "redis_mem_fragmentation_ratio",
                    "Resident bytes divided by bytes in use."),
            new Metric("mem_fragmentation_bytes", "redis_mem_fragmentation_bytes", "Resident bytes not in use."),
            new Metric("mem_clients_normal", "redis_mem_clients_normal", "Bytes of clients' requests and replies."),
            new Metric("active_defrag_running", "redis_active_defrag_running", "Whether memory is being compacted."),
            new Metric("loading", "redis_loading_dump_file", "Whether data is being loaded."),
            new Metric(
                    "rdb_changes_since_last_save", "redis_rdb_changes_since_last_save", "Writes since the last save."),
            new Metric(
                    "rdb_bgsave_in_progress", "redis_rdb_bgsave_in_progress", "Whether an RDB file is being written."),
            new Metric("rdb_last_save_time", "redis_rdb_last_save_timestamp_seconds", "When all data was last saved."),
            new Metric("rdb_last_bgsave_status", "redis_rdb_last_bgsave_status", "Whether the last save succeeded."),
            new Metric(
                    "rdb_last_bgsave_time_sec",
                    "redis_rdb_last_bgsave_duration_sec",
                    "Duration of the last save in seconds."),
            new Metric("rdb_saves", "redis_rdb_saves_total", "RDB files written."),
            new Metric("aof_enabled", "redis_aof_enabled", "Whether there is an append-only file."),
            new Metric("aof_last_write_status", "redis_aof_last_write_status", "Whether the last write succeeded."),
            new Metric(
                    "aof_rewrite_in_progress", "redis_aof_rewrite_in_progress", "Whether the file is being rewritten."),
            new Metric(
                    "aof_last_bgrewrite_status", "redis_aof_last_bgrewrite_status", "Whether the last rewrite worked."),
            new Metric(
                    "aof_last_rewrite_time_sec",
                    "redis_aof_last_rewrite_duration_sec",
                    "Duration of the last rewrite in seconds."),
            new Metric("aof_current_size", "redis_aof_current_size_bytes", "Bytes of the append-only file."),
            new Metric(
                    "aof_base_size",
                    "redis_aof_base_size_bytes",
                    "Bytes of the append-only file after its last rewrite."),
            new Metric("disk_free_bytes", "redpoll_disk_free_bytes", "Free bytes of the disk with the data."),
            new Metric("disk_total_bytes", "redpoll_disk_total_bytes", "Bytes of the disk with the data."),
            new Metric(
                    "tls_server_cert_expires_in_seconds",
                    "redis_tls_server_cert_expires_in_seconds",
                    "Seconds until the TLS certificate expires; 0 without TLS."),
            new Metric(
                    "tls_ca_cert_expires_in_seconds",
                    "redis_tls_ca_cert_expires_in_seconds",
                    "Seconds until the first certificate of the authorities expires; 0 without TLS."),
            new Metric("instantaneous_ops_per_sec", "redis_instantaneous_ops_per_sec", "Commands per second."),
            new Metric("pubsub_channels", "redis_pubsub_channels", "Channels with subscribers."),
            new Metric("pubsub_patterns", "redis_pubsub_patterns", "Patterns with subscribers."),
            new Metric("pubsubshard_channels", "redis_pubsubshard_channels", "Sharded channels with subscribers."),
            new Metric("connected_slaves", "redis_connected_slaves", "Replicas that follow this node."),
            new Metric("cut_off", "redpoll_cut_off", "Whether this master is cut off, and accepts no writes."),
            new Metric("master_repl_offset", "redis_master_repl_offset", "Position of the journal."),
            new Metric(
                    "repl_backlog_size",
                    "redis_replication_backlog_bytes",
                    "Size of the journal kept for replicas that reconnect."),
            new Metric("sync_full", "redis_replica_resyncs_full", "Full resynchronizations of replicas."),
            new Metric(
                    "sync_partial_ok",
                    "redis_replica_partial_resync_accepted",
                    "Partial resynchronizations of replicas."),
            new Metric(
                    "sync_partial_err",
                    "redis_replica_partial_resync_denied",
                    "Partial resynchronizations that were refused."),
            new Metric("total_connections_received", "redis_connections_received_total", "Connections accepted."),
            new Metric("rejected_connections", "redis_rejected_connections_total", "Connections above maxclients."),
            new Metric("total_commands_processed", "redis_commands_processed_total", "Commands that were run."),
            new Metric("total_error_replies", "redis_total_error_replies", "Error replies."),
            new Metric("total_net_input_bytes", "redis_net_input_bytes_total", "Bytes read from clients."),
            new Metric("total_net_output_bytes", "redis_net_output_bytes_total", "Bytes written to clients."),
            new Metric("expired_keys", "redis_expired_keys_total", "Keys that expired."),
            new Metric("expired_subkeys", "redis_expired_subkeys_total", "Fields of hashes that expired."),
            new Metric("evicted_keys", "redis_evicted_keys_total", "Keys removed to stay below maxmemory."),
            new Metric(
                    "evicted_clients", "redis_evicted_clients_total", "Clients closed because of maxmemory-clients."),
            new Metric("keyspace_hits", "redis_keyspace_hits_total", "Lookups that found a key."),
            new Metric("keyspace_misses", "redis_keyspace_misses_total", "Lookups that did not find a key."),
            new Metric("acl_access_denied_auth", "redis_acl_access_denied_auth_total", "Failed logins."),
            new Metric("acl_access_denied_cmd", "redis_acl_access_denied_cmd_total", "Commands refused by ACL rules."),
            new Metric("acl_access_denied_key", "redis_acl_access_denied_key_total", "Keys refused by ACL rules."),
            new Metric("used_cpu_sys", "redis_cpu_sys_seconds_total", "Processor seconds in the kernel."),
            new Metric("used_cpu_user", "redis_cpu_user_seconds_total", "Processor seconds in the program."),
            new Metric("cluster_enabled", "redis_cluster_enabled", "Whether cluster mode is on."),
            new Metric("cluster_state", "redis_cluster_state", "Whether every slot is served."),
            new Metric("cluster_slots_assigned", "redis_cluster_slots_assigned", "Slots that belong to a shard."),
            new Metric("cluster_slots_ok", "redis_cluster_slots_ok", "Slots that are served."),
            new Metric("cluster_slots_pfail", "redis_cluster_slots_pfail", "Always 0: sentinels agree on failures."),
            new Metric("cluster_slots_fail", "redis_cluster_slots_fail", "Slots whose master is down."),
            new Metric("cluster_known_nodes", "redis_cluster_known_nodes", "Nodes in the cluster map."),
            new Metric("cluster_size", "redis_cluster_size", "Shards with slots."),
            new Metric("cluster_current_epoch", "redis_cluster_current_epoch", "The highest epoch of a shard."),
            new Metric("cluster_my_epoch", "redis_cluster_my_epoch", "The epoch of this node's shard."));

    /// The metrics of a replica that have the address of its master as labels.
    private static final List<Metric> MASTER_LINK_METRICS = List.of(
            new Metric("master_link_status", "redis_master_link_up", "Whether this replica is linked to its master."),
            new Metric(
                    "master_last_io_seconds_ago",
                    "redis_master_last_io_seconds_ago",
                    "Seconds since this replica last heard from its master; -1 without a link."),
            new Metric(
                    "master_sync_in_progress",
                    "redis_master_sync_in_progress",
                    "Whether a full resynchronization is in progress."),
            new Metric("slave_repl_offset", "redis_slave_repl_offset", "Position that this replica has reached."));

    /// The INFO fields that become the labels of `redis_instance_info`, in the same order as in redis_exporter.
    private static final List<String> INSTANCE_INFO_FIELDS = List.of(
            "role",
            "redis_version",
            "redpoll_version",
            "redis_build_id",
            "redis_mode",
            "os",
            "maxmemory_policy",
            "tcp_port",
            "run_id",
            "process_id",
            "master_replid");

    private static final Pattern DATABASE_FIELD_PATTERN = Pattern.compile("db([0-9]+)");
    private static final Pattern REPLICA_FIELD_PATTERN = Pattern.compile("slave[0-9]+");
    private static final String COMMAND_FIELD_PREFIX = "cmdstat_";
    private static final String ERROR_FIELD_PREFIX = "errorstat_";
    private static final String LATENCY_FIELD_PREFIX = "latency_percentiles_usec_";

    private final Supplier<Stream<String>> infoLines;

    /// @param infoLines the lines of `INFO everything`, followed by those of CLUSTER INFO in a cluster
    public InfoMetrics(Supplier<Stream<String>> infoLines) {
        this.infoLines = infoLines;
    }

    @Override
    public MetricSnapshots collect() {
        var infoFields = new HashMap<String, String>();
        infoLines.get().filter(line -> line.indexOf(':') > 0).forEach(line -> {
            // A script can put a colon into the code of an error.
            int colonIndex = line.startsWith(ERROR_FIELD_PREFIX) ? line.lastIndexOf(':') : line.indexOf(':');
            infoFields.put(line.substring(0, colonIndex), line.substring(colonIndex + 1));
        });
        var scrape = new Scrape();
        scrape.addSample("redis_up", "Whether the server answers.", true);
        scrape.addSample(
                "redis_instance_info",
                "Version, role and system of the server, as labels.",
                true,
                instanceInfoLabels(infoFields));
        addMetricsFromFields(scrape, METRICS_FROM_INFO_FIELDS, infoFields);
        addMasterLinkMetrics(scrape, infoFields);
        addStartTime(scrape, infoFields);
        infoFields.forEach((field, value) -> {
            if (DATABASE_FIELD_PATTERN.matcher(field).matches()) {
                addDatabaseMetrics(scrape, field, parseKeyValuePairs(value));
            } else if (REPLICA_FIELD_PATTERN.matcher(field).matches()) {
                addReplicaMetrics(scrape, parseKeyValuePairs(value));
            } else if (field.startsWith(COMMAND_FIELD_PREFIX)) {
                addCommandMetrics(scrape, field.substring(COMMAND_FIELD_PREFIX.length()), parseKeyValuePairs(value));
            } else if (field.startsWith(LATENCY_FIELD_PREFIX)) {
                addLatencyMetrics(scrape, field.substring(LATENCY_FIELD_PREFIX.length()), parseKeyValuePairs(value));
            } else if (field.startsWith(ERROR_FIELD_PREFIX)) {
                scrape.addSample(
                        "redis_errors_total",
                        "Error replies by their first word.",
                        parseMetricValue(parseKeyValuePairs(value).get("count")),
                        "err",
                        field.substring(ERROR_FIELD_PREFIX.length()));
            }
        });
        return scrape.toMetricSnapshots();
    }

    private static void addMetricsFromFields(
            Scrape scrape, List<Metric> metrics, Map<String, String> infoFields, String... labelNamesAndValues) {
        for (var metric : metrics) {
            var value = infoFields.get(metric.infoField);
            if (value != null) {
                scrape.addSample(metric.prometheusName, metric.help, parseMetricValue(value), labelNamesAndValues);
            }
        }
    }

    private static String[] instanceInfoLabels(Map<String, String> infoFields) {
        return INSTANCE_INFO_FIELDS.stream()
                .flatMap(field -> List.of(field, infoFields.getOrDefault(field, "")).stream())
                .toArray(String[]::new);
    }

    private static void addMasterLinkMetrics(Scrape scrape, Map<String, String> infoFields) {
        var host = infoFields.get("master_host");
        var port = infoFields.get("master_port");
        if (host == null || port == null) {
            return;
        }
        addMetricsFromFields(scrape, MASTER_LINK_METRICS, infoFields, "master_host", host, "master_port", port);
        scrape.addSample(
                "redis_slave_info",
                "The master of this replica.",
                true,
                "master_host",
                host,
                "master_port",
                port,
                "read_only",
                infoFields.getOrDefault("slave_read_only", ""));
    }

    private static void addStartTime(Scrape scrape, Map<String, String> infoFields) {
        double nowSeconds = Math.floor(parseMetricValue(infoFields.get("server_time_usec")) / 1e6);
        scrape.addSample(
                "redis_start_time_seconds",
                "When the server was started, in seconds since 1970.",
                nowSeconds - parseMetricValue(infoFields.get("uptime_in_seconds")));
    }

    private static void addDatabaseMetrics(Scrape scrape, String databaseName, Map<String, String> databaseStats) {
        scrape.addSample(
                "redis_db_keys",
                "Keys of a database.",
                parseMetricValue(databaseStats.get("keys")),
                "db",
                databaseName);
        scrape.addSample(
                "redis_db_keys_expiring",
                "Keys with a time to live.",
                parseMetricValue(databaseStats.get("expires")),
                "db",
                databaseName);
    }

    private static void addReplicaMetrics(Scrape scrape, Map<String, String> replicaStats) {
        var labels = new String[] {
            "slave_ip",
            replicaStats.getOrDefault("ip", ""),
            "slave_port",
            replicaStats.getOrDefault("port", ""),
            "slave_state",
            replicaStats.getOrDefault("state", "")
        };
        scrape.addSample(
                "redis_connected_slave_offset_bytes",
                "Position that a replica has acknowledged.",
                parseMetricValue(replicaStats.get("offset")),
                labels);
        scrape.addSample(
                "redis_connected_slave_lag_seconds",
                "Seconds since a replica last acknowledged.",
                parseMetricValue(replicaStats.get("lag")),
                labels);
    }

    private static void addCommandMetrics(Scrape scrape, String commandName, Map<String, String> commandStats) {
        double calls = parseMetricValue(commandStats.get("calls"));
        double totalUs = parseMetricValue(commandStats.get("usec"));
        scrape.addSample("redis_commands_total", "Calls of a command.", calls, "cmd", commandName);
        scrape.addSample(
                "redis_commands_duration_seconds_total",
                "Total time of a command's calls in seconds.",
                totalUs / 1e6,
                "cmd",
                commandName);
        scrape.addSample(
                "redis_commands_rejected_calls_total",
                "Calls refused before they ran.",
                parseMetricValue(commandStats.get("rejected_calls")),
                "cmd",
                commandName);
        scrape.addSample(
                "redis_commands_failed_calls_total",
                "Calls that ended with an error.",
                parseMetricValue(commandStats.get("failed_calls")),
                "cmd",
                commandName);
    }

    /// The exporter writes quantiles in per cent: `quantile="99.9"`.
    private static void addLatencyMetrics(Scrape scrape, String command, Map<String, String> usByPercentile) {
        usByPercentile.forEach((percentile, us) -> scrape.addSample(
                "redis_latency_percentiles_usec",
                "Percentiles of a command's duration, in microseconds.",
                parseMetricValue(us),
                "cmd",
                command,
                "quantile",
                percentile.substring(1)));
    }

    /// Parses `a=1,b=2`.
    private static Map<String, String> parseKeyValuePairs(String value) {
        var valuesByName = new HashMap<String, String>();
        Arrays.stream(value.split(",", -1)).forEach(part -> {
            int equalsIndex = part.indexOf('=');
            if (equalsIndex > 0) {
                valuesByName.put(part.substring(0, equalsIndex), part.substring(equalsIndex + 1));
            }
        });
        return valuesByName;
    }

    private static double parseMetricValue(@Nullable String value) {
        return switch (value) {
            case null -> 0;
            case "ok", "up" -> 1;
            case "err", "fail", "down" -> 0;
            default -> Double.parseDouble(value);
        };
    }
}
