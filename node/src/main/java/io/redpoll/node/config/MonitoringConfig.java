package io.redpoll.node.config;

import java.util.ArrayList;
import java.util.List;

/// Settings of the slow log, the logs of large commands, and latency monitoring.
///
/// @param slowLogThresholdUs `slowlog-log-slower-than`: commands that take longer are logged; 0 logs all, −1 none
/// @param slowLogEntriesMax `slowlog-max-len`
/// @param largeRequestThresholdBytes `commandlog-request-larger-than`: the same kind of threshold, for the size of the
///     request
/// @param largeRequestLogEntriesMax `commandlog-large-request-max-len`
/// @param largeReplyThresholdBytes `commandlog-reply-larger-than`: the same kind of threshold, for the size of the
///     reply
/// @param largeReplyLogEntriesMax `commandlog-large-reply-max-len`
/// @param loggedArgumentsMax `slowlog-entry-max-argc`: how many arguments an entry of these logs has
/// @param loggedArgumentBytesMax `slowlog-entry-max-string-len`: longer arguments are truncated in these logs
/// @param latencyMonitorThresholdMs `latency-monitor-threshold`: events that take at least this long are recorded; 0
///     for none
/// @param tracksCommandLatency `latency-tracking`: whether the time of each command is put into a histogram
/// @param latencyPercentiles `latency-tracking-info-percentiles`: the percentiles that INFO shows
public record MonitoringConfig(
        long slowLogThresholdUs,
        long slowLogEntriesMax,
        long largeRequestThresholdBytes,
        long largeRequestLogEntriesMax,
        long largeReplyThresholdBytes,
        long largeReplyLogEntriesMax,
        int loggedArgumentsMax,
        long loggedArgumentBytesMax,
        long latencyMonitorThresholdMs,
        boolean tracksCommandLatency,
        List<Double> latencyPercentiles) {
    static final Settings ALL = new Settings();
    static final Setting<Long> SLOWLOG_LOG_SLOWER_THAN = ALL.longNumber(
                    "slowlog-log-slower-than", 10_000, -1, Long.MAX_VALUE)
            .withAliases("commandlog-execution-slower-than");
    static final Setting<Long> SLOWLOG_MAX_LEN =
            ALL.longNumber("slowlog-max-len", 128, 0, Long.MAX_VALUE).withAliases("commandlog-slow-execution-max-len");
    static final Setting<Long> COMMANDLOG_REQUEST_LARGER_THAN =
            ALL.longNumber("commandlog-request-larger-than", 1 << 20, -1, Long.MAX_VALUE);
    static final Setting<Long> COMMANDLOG_LARGE_REQUEST_MAX_LEN =
            ALL.longNumber("commandlog-large-request-max-len", 128, 0, Long.MAX_VALUE);
    static final Setting<Long> COMMANDLOG_REPLY_LARGER_THAN =
            ALL.longNumber("commandlog-reply-larger-than", 1 << 20, -1, Long.MAX_VALUE);
    static final Setting<Long> COMMANDLOG_LARGE_REPLY_MAX_LEN =
            ALL.longNumber("commandlog-large-reply-max-len", 128, 0, Long.MAX_VALUE);
    static final Setting<Integer> SLOWLOG_ENTRY_MAX_ARGC =
            ALL.number("slowlog-entry-max-argc", 32, 2, Integer.MAX_VALUE);
    static final Setting<Long> SLOWLOG_ENTRY_MAX_STRING_LEN =
            ALL.longNumber("slowlog-entry-max-string-len", 128, 1, Long.MAX_VALUE);
    static final Setting<Long> LATENCY_MONITOR_THRESHOLD =
            ALL.longNumber("latency-monitor-threshold", 0, 0, Long.MAX_VALUE);
    static final Setting<Boolean> LATENCY_TRACKING = ALL.yesNo("latency-tracking", true);
    static final Setting<List<Double>> LATENCY_TRACKING_INFO_PERCENTILES =
            ALL.add("latency-tracking-info-percentiles", new Percentiles(), List.of(50.0, 99.0, 99.9));

    public MonitoringConfig {
        latencyPercentiles = List.copyOf(latencyPercentiles);
    }

    /// The settings as they are now.
    public static MonitoringConfig of(Config config) {
        return new MonitoringConfig(
                config.get(SLOWLOG_LOG_SLOWER_THAN),
                config.get(SLOWLOG_MAX_LEN),
                config.get(COMMANDLOG_REQUEST_LARGER_THAN),
                config.get(COMMANDLOG_LARGE_REQUEST_MAX_LEN),
                config.get(COMMANDLOG_REPLY_LARGER_THAN),
                config.get(COMMANDLOG_LARGE_REPLY_MAX_LEN),
                config.get(SLOWLOG_ENTRY_MAX_ARGC),
                config.get(SLOWLOG_ENTRY_MAX_STRING_LEN),
                config.get(LATENCY_MONITOR_THRESHOLD),
                config.get(LATENCY_TRACKING),
                config.get(LATENCY_TRACKING_INFO_PERCENTILES));
    }

    private static final class Percentiles implements SettingType<List<Double>> {
        /// INFO computes and prints each percentile for each command.
        private static final int PERCENTILES_MAX = 100;

        @Override
        public List<Double> parse(List<String> words) throws ConfigException {
            if (words.size() > PERCENTILES_MAX) {
                throw new ConfigException(
                        "latency-tracking-info-percentiles takes " + PERCENTILES_MAX + " values at most");
            }
            var percentiles = new ArrayList<Double>();
            for (var word : words) {
                if (!word.isEmpty()) {
                    percentiles.add(parsePercentile(word));
                }
            }
            return List.copyOf(percentiles);
        }

        private static double parsePercentile(String word) throws ConfigException {
            double value;
            try {
                value = Double.parseDouble(word);
            } catch (NumberFormatException e) {
                throw new ConfigException("Invalid latency-tracking-info-percentiles parameters");
            }
            if (value >= 0 && value <= 100) {
                return value;
            }
            throw new ConfigException("latency-tracking-info-percentiles parameters should sit between [0.0,100.0]");
        }

        /// Prints whole numbers without `.0`, as Redis does.
        @Override
        public String format(List<Double> value) {
            var text = new StringBuilder();
            for (double percentile : value) {
                text.append(text.isEmpty() ? "" : " ");
                if (percentile == Math.rint(percentile)) {
                    text.append((long) percentile);
                } else {
                    text.append(percentile);
                }
            }
            return text.toString();
        }

        @Override
        public boolean takesMultipleWords() {
            return true;
        }
    }
}
