package io.redpoll.node.config;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.List;

/// How much unsent output a connection may have before it is closed: `client-output-buffer-limit`.
public record OutputLimits(Limit normal, Limit replica, Limit pubsub) {
    /// Redis's defaults.
    public static final OutputLimits DEFAULT = new OutputLimits(
            new Limit(0, 0, 0), new Limit(256L << 20, 64L << 20, 60), new Limit(32L << 20, 8L << 20, 60));

    /// The limits for one kind of connection; 0 means no limit.
    ///
    /// @param hardBytes the connection is closed at once if its unsent output exceeds this
    /// @param softBytes the connection is closed if its unsent output exceeds this for `softSeconds`
    public record Limit(long hardBytes, long softBytes, int softSeconds) {
        /// Returns this limit, with the hard limit capped at the memory that the process has for buffers.
        Limit cappedBy(ProcessMemoryLimit memory) {
            long most = memory.bufferBytes();
            boolean fits = most == 0 || (hardBytes > 0 && hardBytes <= most);
            return fits ? this : new Limit(most, softBytes, softSeconds);
        }

        private String toConfigText() {
            return hardBytes + " " + softBytes + " " + softSeconds;
        }
    }

    static SettingType<OutputLimits> settingType() {
        return new SettingType<>() {
            @Override
            public OutputLimits parse(List<String> words) throws ConfigException {
                return DEFAULT.withParsedLimits(words);
            }

            @Override
            public OutputLimits applyLine(OutputLimits before, List<String> words, boolean isFirst)
                    throws ConfigException {
                return before.withParsedLimits(words);
            }

            @Override
            public OutputLimits applyConfigSet(OutputLimits before, List<String> words) throws ConfigException {
                return before.withParsedLimits(words);
            }

            @Override
            public String format(OutputLimits value) {
                // As in Redis, which still says slave here.
                return "normal " + value.normal.toConfigText() + " slave " + value.replica.toConfigText() + " pubsub "
                        + value.pubsub.toConfigText();
            }

            @Override
            public boolean takesMultipleWords() {
                return true;
            }

            @Override
            public List<String> configLines(OutputLimits value) {
                var lines = new ArrayList<String>();
                addLineIfNotDefault("normal", value.normal, DEFAULT.normal, lines);
                addLineIfNotDefault("replica", value.replica, DEFAULT.replica, lines);
                addLineIfNotDefault("pubsub", value.pubsub, DEFAULT.pubsub, lines);
                return lines;
            }
        };
    }

    private static void addLineIfNotDefault(String clientClass, Limit limit, Limit defaultLimit, List<String> into) {
        if (!limit.equals(defaultLimit)) {
            into.add(clientClass + " " + limit.toConfigText());
        }
    }

    private OutputLimits withParsedLimits(List<String> words) throws ConfigException {
        if (words.isEmpty() || words.size() % 4 != 0) {
            throw new ConfigException("Wrong number of arguments in buffer limit configuration.");
        }
        var changed = this;
        for (int i = 0; i < words.size(); i += 4) {
            changed = changed.withLimit(words.get(i), parseLimit(words.subList(i + 1, i + 4)));
        }
        return changed;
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
            case "normal" -> new OutputLimits(limit, replica, pubsub);
            case "replica", "slave" -> new OutputLimits(normal, limit, pubsub);
            case "pubsub" -> new OutputLimits(normal, replica, limit);
            default -> throw new ConfigException("Invalid client class specified in buffer limit configuration.");
        };
    }
}
