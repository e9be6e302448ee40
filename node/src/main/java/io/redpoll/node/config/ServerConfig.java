package io.redpoll.node.config;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.Cores;
import java.util.List;

/// Settings of the sockets and the sessions.
///
/// @param port `port`: the port for RESP; 0 disables it
/// @param tlsPort `tls-port`: the port for RESP over TLS; 0 disables it
/// @param peerPort the RESP port that other servers use: the TLS port if it is the only one, or if servers connect
///     with TLS
/// @param bindAddresses `bind`: the addresses to listen on; a leading hyphen makes an address optional, and `*` means
///     all
/// @param isProtectedMode `protected-mode`: without a password and without `bind`, only loopback is served
/// @param ioThreadCount `io-threads`: the number of event loops; by default the number of cores minus one, because the
///     kernel's network code, the journal and replication need CPU time as well
/// @param busyPollUs `busy-poll-microseconds`; 0 disables polling
/// @param tcpBacklog `tcp-backlog`
/// @param tcpKeepaliveSeconds `tcp-keepalive`; 0 disables it
/// @param idleTimeoutSeconds `timeout`: a connection is closed after being idle for this long; 0 means never
/// @param clientsMax `maxclients`
/// @param bulkStringBytesMax `proto-max-bulk-len`: at most [Slice#VALUE_BYTES_MAX], which is 1 GiB
/// @param queryBufferBytesMax `client-query-buffer-limit`
/// @param outputLimits `client-output-buffer-limit`
/// @param clientMemoryLimit `maxmemory-clients`: above this limit, the clients that use the most memory are
///     disconnected
/// @param unixSocketPath `unixsocket`: the path of a Unix socket to listen on as well; empty for none
/// @param unixSocketPermissions `unixsocketperm`: the socket's permissions; 0 for the system default
/// @param unixSocketGroup `unixsocketgroup`: the group that owns the socket; empty for the group of the process
@SuppressWarnings("InvalidParam") // the similar words are directives
public record ServerConfig(
        int port,
        int tlsPort,
        int peerPort,

        List<String> bindAddresses,
        boolean isProtectedMode,
        int ioThreadCount,
        int busyPollUs,
        int tcpBacklog,
        int tcpKeepaliveSeconds,
        int idleTimeoutSeconds,
        int clientsMax,
        long bulkStringBytesMax,
        long queryBufferBytesMax,
        OutputLimits outputLimits,
        ClientMemory clientMemoryLimit,
        String unixSocketPath,
        int unixSocketPermissions,
        String unixSocketGroup) {
    private static final int PORT_MAX = 65_535;

    private static final List<String> DEFAULT_BIND_ADDRESSES = List.of("*", "-::*");

    static final Settings ALL = new Settings();
    static final Setting<Dialect> DIALECT =
            ALL.choice("dialect", Dialect.class, Dialect.COMMON).immutableButAllowSameValue();
    static final Setting<Integer> PORT = ALL.number("port", 6379, 0, PORT_MAX);
    static final Setting<List<String>> BIND = ALL.wordList("bind", DEFAULT_BIND_ADDRESSES.toArray(new String[0]));
    static final Setting<Boolean> PROTECTED_MODE = ALL.yesNo("protected-mode", true);
    static final Setting<Integer> IO_THREADS = ALL.number(
                    "io-threads", Math.clamp(Cores.USABLE_CORE_COUNT - 1, 1, 128), 1, 128)
            .immutable();
    static final Setting<Integer> BUSY_POLL = ALL.number("busy-poll-microseconds", 20, 0, 1000);
    static final Setting<Integer> TCP_BACKLOG =
            ALL.number("tcp-backlog", 511, 0, Integer.MAX_VALUE).immutable();
    static final Setting<Integer> TCP_KEEPALIVE = ALL.number("tcp-keepalive", 300, 0, Integer.MAX_VALUE);
    static final Setting<Integer> TIMEOUT = ALL.number("timeout", 0, 0, Integer.MAX_VALUE);
    static final Setting<Long> MAXCLIENTS = ALL.longNumber("maxclients", 10_000, 1, 0xffff_ffffL);
    static final Setting<Long> PROTO_MAX_BULK_LEN =
            ALL.byteSize("proto-max-bulk-len", 512L << 20, 1L << 20, Slice.VALUE_BYTES_MAX);
    static final Setting<Long> CLIENT_QUERY_BUFFER_LIMIT =
            ALL.byteSize("client-query-buffer-limit", 1L << 30, 1L << 20, Long.MAX_VALUE);
    static final Setting<OutputLimits> CLIENT_OUTPUT_BUFFER_LIMIT =
            ALL.add("client-output-buffer-limit", OutputLimits.settingType(), OutputLimits.DEFAULT);
    static final Setting<ClientMemory> MAXMEMORY_CLIENTS =
            ALL.add("maxmemory-clients", ClientMemory.settingType(), ClientMemory.UNLIMITED);
    static final Setting<String> UNIXSOCKET = ALL.text("unixsocket", "").immutable();
    static final Setting<Integer> UNIXSOCKETPERM =
            ALL.add("unixsocketperm", permissionsType(), 0).immutable();
    static final Setting<String> UNIXSOCKETGROUP =
            ALL.text("unixsocketgroup", "").immutable();

    public ServerConfig {
        bindAddresses = List.copyOf(bindAddresses);
    }

    /// Whether `bind` has its default: every address.
    public boolean hasDefaultBind() {
        return bindAddresses.equals(DEFAULT_BIND_ADDRESSES);
    }

    /// Lowers `maxclients` to the number of clients that the process can handle.
    public static ServerConfig lowerMaxclients(Config config, int clientsMax) {
        config.setWithoutNotifying(MAXCLIENTS, (long) clientsMax);
        return of(config);
    }

    /// The settings as they are now.
    public static ServerConfig of(Config config) {
        return new ServerConfig(
                config.get(PORT),
                config.get(TlsDirectives.TLS_PORT),
                peerPort(config),
                config.get(BIND),
                config.get(PROTECTED_MODE),
                config.get(IO_THREADS),
                config.get(BUSY_POLL),
                config.get(TCP_BACKLOG),
                config.get(TCP_KEEPALIVE),
                config.get(TIMEOUT),
                Math.clamp(config.get(MAXCLIENTS), 1, Integer.MAX_VALUE),
                config.get(PROTO_MAX_BULK_LEN),
                config.get(CLIENT_QUERY_BUFFER_LIMIT),
                config.get(CLIENT_OUTPUT_BUFFER_LIMIT),
                config.get(MAXMEMORY_CLIENTS),
                ProcessConfig.resolveAgainstDir(config, config.get(UNIXSOCKET)),
                config.get(UNIXSOCKETPERM),
                config.get(UNIXSOCKETGROUP));
    }

    /// The configured dialect, which does not change while the node runs.
    public static Dialect dialect(Config config) {
        return config.get(DIALECT);
    }

    static int peerPort(Config config) {
        int port = config.get(PORT);
        int tlsPort = config.get(TlsDirectives.TLS_PORT);
        return port == 0 || (tlsPort != 0 && TlsDirectives.isTlsUsedBetweenServers(config)) ? tlsPort : port;
    }

    private static SettingType<Integer> permissionsType() {
        return SettingType.of(
                word -> {
                    try {
                        int mode = Integer.parseInt(word, 8);
                        if (mode >= 0 && mode <= 0777) {
                            return mode;
                        }
                    } catch (NumberFormatException e) {
                        throw new ConfigException("argument couldn't be parsed as an octal number");
                    }
                    throw new ConfigException("argument must be between 0 and 777 inclusive");
                },
                Integer::toOctalString);
    }
}
