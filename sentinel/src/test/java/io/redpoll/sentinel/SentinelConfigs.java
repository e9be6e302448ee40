package io.redpoll.sentinel;

import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.ConfigSources;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.config.SentinelFile;
import java.util.List;

/// Creates [SentinelConfig]s for tests.
final class SentinelConfigs {
    private SentinelConfigs() {}

    /// @param options as on the command line, separated by single spaces
    static SentinelConfig of(String options) throws ConfigFileException {
        return new SentinelFile().read(ConfigSources.read(List.of(options.split(" "))));
    }
}
