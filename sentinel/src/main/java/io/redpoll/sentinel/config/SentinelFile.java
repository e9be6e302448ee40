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

    private final List<HostAndPort> peers = new ArrayList<>();
    private final List<HostAndPort> knownSentinels = new ArrayList<>();
    private RaftTiming raftTiming = RaftTiming.DEFAULT;
    private @Nullable String sentinelId;
    private @Nullable NewClusterSize newClusterSize;
    private final Map<String, MasterDirectives> masters = new LinkedHashMap<>();
    private final Map<String, List<HostAndPort>> knownReplicas = new LinkedHashMap<>();
    private final List<String> ignoredDirectives = new ArrayList<>();

    /// Parses all lines.
    ///
    /// @throws ConfigFileException if a line is not valid
    public SentinelConfig read(ConfigLines lines) throws ConfigFileException {
        var directives = SentinelDirectives.read(lines);
        ignoredDirectives.addAll(directives.ignoredDirectives());
        var file = new SentinelRewrite(lines);
        var local = new LocalSettings(lines, directives, file);
        for (var line : lines.lines()) {
            try {
                // Without arguments, it is the option of `redis-server --sentinel`.
                if (line.directiveName().equals("sentinel") && !line.arguments().isEmpty()) {
                    readSentinelLine(line.arguments(), local);
                }
            } catch (ConfigException wrong) {
                throw line.invalidLineError(wrong.reason());
            } catch (NumberFormatException wrong) {
                throw line.invalidLineError("argument must be a number");
            }
        }
        return new SentinelConfig(
                directives,
                local,
                file,
                directives.directory(),
                peers,
                knownSentinels.stream().distinct().toList(),
                knownReplicas,
                raftTiming,
                sentinelId,
                newClusterSize,
                List.copyOf(masters.values()));
    }

    /// Directives that have no effect, for one line in the log.
    public List<String> ignoredDirectives() {
        return ignoredDirectives.stream().distinct().toList();
    }

    /// @param words those after `sentinel`
    private void readSentinelLine(List<String> words, LocalSettings local) throws ConfigException {
        var directive = Ascii.toLowerCase(words.getFirst());
        var values = words.subList(1, words.size());
        var setting = MasterSetting.of(directive);
        var script = Script.of(directive);
        switch (directive) {
            case "monitor" -> addMonitoredMaster(values);
            case "peers" -> addPeers(values);
            case "known-sentinel" -> addKnownSentinel(values);
            case "known-replica", "known-slave" -> addKnownReplica(requireValueCount(3, values));
            case "rename-command" ->
                local.addRenamedCommand(requireValueCount(3, values).getFirst(), values.get(1), values.get(2));
            case "election-timeout" -> raftTiming = parseRaftTiming(values);
            case "create-cluster" -> newClusterSize = parseNewClusterSize(values);
            case "myid" -> sentinelId = requireValueCount(1, values).getFirst();
            case "current-epoch", "config-epoch", "leader-epoch" -> {} // written by Redis; our epochs are on the nodes
            default -> {
                if (setting.isPresent()) {
                    boolean isForAll = setting.get() == MasterSetting.CRASH_DETECTION && values.size() == 1;
                    applyMasterSetting(
                            setting.get(),
                            isForAll ? List.of(ControlState.ALL_SHARDS_NAME, values.getFirst()) : values);
                } else if (script.isPresent()) {
                    local.addScript(requireValueCount(2, values).getFirst(), script.get(), values.getLast());
                } else if (MasterSetting.isIgnored(directive)) {
                    ignoredDirectives.add("sentinel " + directive);
                } else if (!LocalSettings.isLocalDirective(directive)) {
                    throw new ConfigException("Unrecognized sentinel configuration statement.");
                }
            }
        }
    }

    private void addMonitoredMaster(List<String> values) throws ConfigException {
        if (values.size() != 4) {
            throw new ConfigException("sentinel monitor needs a name, a host, a port and a quorum");
        }
        var name = values.get(0);
        if (name.equals(ControlState.ALL_SHARDS_NAME)) {
            throw new ConfigException("'*' stands for every shard of the cluster and cannot be monitored itself");
        }
        var address = new HostAndPort(values.get(1), parsePort(values.get(2)));
        int quorum = Integer.parseInt(values.get(3));
        if (quorum <= 0) {
            throw new ConfigException("Quorum must be 1 or greater.");
        }
        var known = masterSettings(name).toBuilder().setQuorum(quorum).build();
        masters.put(name, new MasterDirectives(name, address, known));
    }

    private void applyMasterSetting(MasterSetting setting, List<String> values) throws ConfigException {
        if (values.size() != 2) {
            throw new ConfigException("wrong number of arguments");
        }
        var name = values.get(0);
        var settings = masterSettings(name).toBuilder();
        if (!setting.setIfValid(settings, values.get(1))) {
            throw new ConfigException(
                    switch (setting) {
                        case CRASH_DETECTION -> "argument must be 'yes' or 'no'";
                        case AUTH_PASS -> "the password must be UTF-8";
                        default -> "'" + values.get(1) + "' is not a positive number";
                    });
        }
        var known = masters.get(name);
        masters.put(name, new MasterDirectives(name, known == null ? null : known.address(), settings.build()));
    }

    private Settings masterSettings(String name) {
        var known = masters.get(name);
        return known == null ? Settings.getDefaultInstance() : known.settings();
    }

    private void addPeers(List<String> values) throws ConfigException {
        for (var value : values) {
            var peer = AddressValues.parse(value);
            peers.add(new HostAndPort(peer.host(), parsePort(String.valueOf(peer.port()))));
        }
    }

    /// @param values the master's name, a host, a port, and usually an id
    private void addKnownSentinel(List<String> values) throws ConfigException {
        if (values.size() != 3 && values.size() != 4) {
            throw new ConfigException("wrong number of arguments");
        }
        // Redis writes port 0 for a sentinel whose address another one has taken.
        if (!values.get(2).equals("0")) {
            knownSentinels.add(new HostAndPort(values.get(1), parsePort(values.get(2))));
        }
    }

    private void addKnownReplica(List<String> values) throws ConfigException {
        knownReplicas
                .computeIfAbsent(values.get(0), name -> new ArrayList<>())
                .add(new HostAndPort(values.get(1), parsePort(values.get(2))));
    }

    private static RaftTiming parseRaftTiming(List<String> values) throws ConfigException {
        if (values.size() != 2) {
            throw new ConfigException("sentinel election-timeout needs two times in milliseconds");
        }
        int min = Integer.parseInt(values.get(0));
        int max = Integer.parseInt(values.get(1));
        if (min < 50 || max <= min) {
            throw new ConfigException("election timeouts must be at least 50 ms, the second above the first");
        }
        return new RaftTiming(min, max);
    }

    private static NewClusterSize parseNewClusterSize(List<String> values) throws ConfigException {
        if (values.size() != 2) {
            throw new ConfigException("sentinel create-cluster needs the number of shards and of replicas of each");
        }
        int shards = Integer.parseInt(values.get(0));
        int replicas = Integer.parseInt(values.get(1));
        if (shards < 1
                || shards > NewClusterSize.SHARDS_MAX
                || replicas < 0
                || replicas > NewClusterSize.REPLICAS_MAX) {
            throw new ConfigException("sentinel create-cluster takes 1 to " + NewClusterSize.SHARDS_MAX
                    + " shards and 0 to " + NewClusterSize.REPLICAS_MAX + " replicas of each");
        }
        return new NewClusterSize(shards, replicas);
    }

    private static int parsePort(String text) throws ConfigException {
        int port = Integer.parseInt(text);
        if (port < 1 || port > PORT_MAX) {
            throw new ConfigException("port must be between 1 and " + PORT_MAX);
        }
        return port;
    }

    private static List<String> requireValueCount(int count, List<String> values) throws ConfigException {
        if (values.size() != count) {
            throw new ConfigException("wrong number of arguments");
        }
        return values;
    }
}
