package io.redpoll.sentinel.config;

import com.google.common.base.Ascii;
import io.redpoll.node.config.AddressValues;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.ConfigLines;
import io.redpoll.node.config.SentinelDirectives;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.sentinel.raft.RaftTiming;
import io.redpoll.sentinel.state.ControlState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Parses the lines of a sentinel.conf. Used once.
public final class SentinelFile {
    private static final int PORT_MAX = 65_535;

    private final List<HostAndPort> configuredPeers = new ArrayList<>();
    private final List<HostAndPort> knownSentinels = new ArrayList<>();
    private RaftTiming raftTiming = RaftTiming.DEFAULT;
    private @Nullable String sentinelId;
    private @Nullable NewClusterSize newClusterSize;
    private final Map<String, MasterDirectives> mastersByName = new LinkedHashMap<>();
    private final Map<String, List<HostAndPort>> knownReplicasByMaster = new LinkedHashMap<>();
    private final List<String> ignoredDirectives = new ArrayList<>();

    /// Parses all lines.
    ///
    /// @throws ConfigFileException if a line is not valid
    public SentinelConfig read(ConfigLines lines) throws ConfigFileException {
        var directives = SentinelDirectives.read(lines);
        ignoredDirectives.addAll(directives.ignoredDirectives());
        var configRewrite = new SentinelRewrite(lines);
        var localSettings = new LocalSettings(lines, directives, configRewrite);
        for (var line : lines.lines()) {
            try {
                // Without arguments, it is the option of `redis-server --sentinel`.
                if (line.directiveName().equals("sentinel") && !line.arguments().isEmpty()) {
                    readSentinelLine(line.arguments(), localSettings);
                }
            } catch (ConfigException invalidValue) {
                throw line.invalidLineError(invalidValue.reason());
            } catch (NumberFormatException invalidValue) {
                throw line.invalidLineError("argument must be a number");
            }
        }
        return new SentinelConfig(
                directives,
                localSettings,
                configRewrite,
                directives.directory(),
                configuredPeers,
                knownSentinels.stream().distinct().toList(),
                knownReplicasByMaster,
                raftTiming,
                sentinelId,
                newClusterSize,
                List.copyOf(mastersByName.values()));
    }

    /// Directives that have no effect, for one line in the log.
    public List<String> ignoredDirectives() {
        return ignoredDirectives.stream().distinct().toList();
    }

    /// @param words those after `sentinel`
    private void readSentinelLine(List<String> words, LocalSettings localSettings) throws ConfigException {
        var directive = Ascii.toLowerCase(words.getFirst());
        var arguments = words.subList(1, words.size());
        var setting = MasterSetting.of(directive);
        var script = Script.of(directive);
        switch (directive) {
            case "monitor" -> addMonitoredMaster(arguments);
            case "peers" -> addPeers(arguments);
            case "known-sentinel" -> addKnownSentinel(arguments);
            case "known-replica", "known-slave" -> addKnownReplica(requireValueCount(3, arguments));
            case "rename-command" ->
                localSettings.setCommandRename(
                        requireValueCount(3, arguments).getFirst(), arguments.get(1), arguments.get(2));
            case "election-timeout" -> raftTiming = parseRaftTiming(arguments);
            case "create-cluster" -> newClusterSize = parseNewClusterSize(arguments);
            case "myid" -> sentinelId = requireValueCount(1, arguments).getFirst();
            case "current-epoch", "config-epoch", "leader-epoch" -> {} // written by Redis; our epochs are on the nodes
            default -> {
                if (setting.isPresent()) {
                    boolean appliesToAllMasters =
                            setting.get() == MasterSetting.CRASH_DETECTION && arguments.size() == 1;
                    applyMasterSetting(
                            setting.get(),
                            appliesToAllMasters
                                    ? List.of(ControlState.ALL_SHARDS_NAME, arguments.getFirst())
                                    : arguments);
                } else if (script.isPresent()) {
                    localSettings.addScript(
                            requireValueCount(2, arguments).getFirst(), script.get(), arguments.getLast());
                } else if (MasterSetting.isIgnored(directive)) {
                    ignoredDirectives.add("sentinel " + directive);
                } else if (!LocalSettings.isLocalDirective(directive)) {
                    throw new ConfigException("Unrecognized sentinel configuration statement.");
                }
            }
        }
    }

    private void addMonitoredMaster(List<String> arguments) throws ConfigException {
        if (arguments.size() != 4) {
            throw new ConfigException("sentinel monitor needs a name, a host, a port and a quorum");
        }
        var masterName = arguments.get(0);
        if (masterName.equals(ControlState.ALL_SHARDS_NAME)) {
            throw new ConfigException("'*' stands for every shard of the cluster and cannot be monitored itself");
        }
        var address = new HostAndPort(arguments.get(1), parsePort(arguments.get(2)));
        int quorum = Integer.parseInt(arguments.get(3));
        if (quorum <= 0) {
            throw new ConfigException("Quorum must be 1 or greater.");
        }
        var settingsWithQuorum =
                masterSettings(masterName).toBuilder().setQuorum(quorum).build();
        mastersByName.put(masterName, new MasterDirectives(masterName, address, settingsWithQuorum));
    }

    private void applyMasterSetting(MasterSetting setting, List<String> arguments) throws ConfigException {
        if (arguments.size() != 2) {
            throw new ConfigException("wrong number of arguments");
        }
        var masterName = arguments.get(0);
        var settings = masterSettings(masterName).toBuilder();
        if (!setting.setIfValid(settings, arguments.get(1))) {
            throw new ConfigException(
                    switch (setting) {
                        case CRASH_DETECTION -> "argument must be 'yes' or 'no'";
                        case AUTH_PASS -> "the password must be UTF-8";
                        default -> "'" + arguments.get(1) + "' is not a positive number";
                    });
        }
        var existingMaster = mastersByName.get(masterName);
        mastersByName.put(
                masterName,
                new MasterDirectives(
                        masterName, existingMaster == null ? null : existingMaster.address(), settings.build()));
    }

    private Settings masterSettings(String masterName) {
        var existingMaster = mastersByName.get(masterName);
        return existingMaster == null ? Settings.getDefaultInstance() : existingMaster.settings();
    }

    private void addPeers(List<String> arguments) throws ConfigException {
        for (var value : arguments) {
            var peer = AddressValues.parse(value);
            configuredPeers.add(new HostAndPort(peer.host(), parsePort(String.valueOf(peer.port()))));
        }
    }

    /// @param arguments the master's name, a host, a port, and usually an id
    private void addKnownSentinel(List<String> arguments) throws ConfigException {
        if (arguments.size() != 3 && arguments.size() != 4) {
            throw new ConfigException("wrong number of arguments");
        }
        // Redis writes port 0 for a sentinel whose address another one has taken.
        if (!arguments.get(2).equals("0")) {
            knownSentinels.add(new HostAndPort(arguments.get(1), parsePort(arguments.get(2))));
        }
    }

    private void addKnownReplica(List<String> arguments) throws ConfigException {
        knownReplicasByMaster
                .computeIfAbsent(arguments.get(0), name -> new ArrayList<>())
                .add(new HostAndPort(arguments.get(1), parsePort(arguments.get(2))));
    }

    private static RaftTiming parseRaftTiming(List<String> arguments) throws ConfigException {
        if (arguments.size() != 2) {
            throw new ConfigException("sentinel election-timeout needs two times in milliseconds");
        }
        int electionTimeoutMsMin = Integer.parseInt(arguments.get(0));
        int electionTimeoutMsMax = Integer.parseInt(arguments.get(1));
        if (electionTimeoutMsMin < 50 || electionTimeoutMsMax <= electionTimeoutMsMin) {
            throw new ConfigException("election timeouts must be at least 50 ms, the second above the first");
        }
        return new RaftTiming(electionTimeoutMsMin, electionTimeoutMsMax);
    }

    private static NewClusterSize parseNewClusterSize(List<String> arguments) throws ConfigException {
        if (arguments.size() != 2) {
            throw new ConfigException("sentinel create-cluster needs the number of shards and of replicas of each");
        }
        int shardCount = Integer.parseInt(arguments.get(0));
        int replicasPerShard = Integer.parseInt(arguments.get(1));
        if (shardCount < 1
                || shardCount > NewClusterSize.SHARDS_MAX
                || replicasPerShard < 0
                || replicasPerShard > NewClusterSize.REPLICAS_PER_SHARD_MAX) {
            throw new ConfigException("sentinel create-cluster takes 1 to " + NewClusterSize.SHARDS_MAX
                    + " shards and 0 to " + NewClusterSize.REPLICAS_PER_SHARD_MAX + " replicas of each");
        }
        return new NewClusterSize(shardCount, replicasPerShard);
    }

    private static int parsePort(String text) throws ConfigException {
        int port = Integer.parseInt(text);
        if (port < 1 || port > PORT_MAX) {
            throw new ConfigException("port must be between 1 and " + PORT_MAX);
        }
        return port;
    }

    private static List<String> requireValueCount(int expectedCount, List<String> arguments) throws ConfigException {
        if (arguments.size() != expectedCount) {
            throw new ConfigException("wrong number of arguments");
        }
        return arguments;
    }
}
