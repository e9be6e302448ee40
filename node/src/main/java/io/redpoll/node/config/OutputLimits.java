package io.redpoll.node.config;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.List;

/// How much unsent output a connection may have before it is closed: `client-output-buffer-limit`.
public record OutputLimits(Limit normalClientLimit, Limit replicaLimit, Limit subscriberLimit) {
    /// Redis's defaults.
    public static final OutputLimits DEFAULT = new OutputLimits(
            new Limit(0, 0, 0), new Limit(256L << 20, 64L << 20, 60), new Limit(32L << 20, 8L << 20, 60));

    /// The limits for one kind of connection; 0 means no limit.
    ///
    /// @param hardLimitBytes the connection is closed at once if its unsent output exceeds this
    /// @param softLimitBytes the connection is closed if its unsent output exceeds this for `softLimitSeconds`
    public record Limit(long hardLimitBytes, long softLimitBytes, int softLimitSeconds) {
        /// Returns this limit, with the hard limit capped at the memory that the process has for buffers.
        Limit cappedBy(ProcessMemoryLimit memoryLimit) {
            long bufferBytesMax = memoryLimit.bufferBudgetBytes();
            boolean fits = bufferBytesMax == 0 || (hardLimitBytes > 0 && hardLimitBytes <= bufferBytesMax);
            return fits ? this : new Limit(bufferBytesMax, softLimitBytes, softLimitSeconds);
        }

        private String toConfigText() {
            return hardLimitBytes + " " + softLimitBytes + " " + softLimitSeconds;
        }
    }

    static SettingType<OutputLimits> settingType() {
        return new SettingType<>() {
            @Override
            public OutputLimits parse(List<String> words) throws ConfigException {
                return DEFAULT.withParsedLimits(words);
            }

            @Override
            public OutputLimits applyLine(OutputLimits previousLimits, List<String> words, boolean isFirstLine)
                    throws ConfigException {
                return previousLimits.withParsedLimits(words);
            }

            @Override
            public OutputLimits applyConfigSet(OutputLimits previousLimits, List<String> words) throws ConfigException {
                return previousLimits.withParsedLimits(words);
            }

            @Override
            public String format(OutputLimits value) {
                // As in Redis, which still says slave here.
                return "normal " + value.normalClientLimit.toConfigText() + " slave "
                        + value.replicaLimit.toConfigText() + " pubsub " + value.subscriberLimit.toConfigText();
            }

            @Override
            public boolean takesMultipleWords() {
                return true;
            }

            @Override
            public List<String> configLines(OutputLimits value) {
                var lines = new ArrayList<String>();
                addLineIfNotDefault("normal", value.normalClientLimit, DEFAULT.normalClientLimit, lines);
                addLineIfNotDefault("replica", value.replicaLimit, DEFAULT.replicaLimit, lines);
                addLineIfNotDefault("pubsub", value.subscriberLimit, DEFAULT.subscriberLimit, lines);
                return lines;
            }
        };
    }

    private static void addLineIfNotDefault(
            String clientClass, Limit limit, Limit defaultLimit, List<String> configLines) {
        if (!limit.equals(defaultLimit)) {
            configLines.add(clientClass + " " + limit.toConfigText());
        }
    }

    private OutputLimits withParsedLimits(List<String> words) throws ConfigException {
        if (words.isEmpty() || words.size() % 4 != 0) {
            throw new ConfigException("Wrong number of arguments in buffer limit configuration.");
        }
        var newLimits = this;
        for (int i = 0; i < words.size(); i += 4) {
            newLimits = newLimits.withLimit(words.get(i), parseLimit(words.subList(i + 1, i + 4)));
        }
        return newLimits;
    }

    private static Limit parseLimit(List<String> words) throws ConfigException {
        try {
            int seconds = Integer.parseInt(words.get(2));
            if (seconds >= 0) {
                return new Limit(
                        SettingType.Memory.parse(words.get(0)), SettingType.Memory.parse(words.get(1)), seconds);
            }
        } catch (NumberFormatException | ConfigException e) {
            // The exception is thrown below.
        }
        throw new ConfigException("Error in hard, soft or soft_seconds setting in buffer limit configuration.");
    }

    private OutputLimits withLimit(String clientClass, Limit limit) throws ConfigException {
        return switch (Ascii.toLowerCase(clientClass)) {
            case "normal" -> new OutputLimits(limit, replicaLimit, subscriberLimit);
            case "replica", "slave" -> new OutputLimits(normalClientLimit, limit, subscriberLimit);
            case "pubsub" -> new OutputLimits(normalClientLimit, replicaLimit, limit);
            default -> throw new ConfigException("Invalid client class specified in buffer limit configuration.");
        };
    }
}
