package io.redpoll.node.config;

/// Settings for clients of a cluster that cannot reach the addresses by which its nodes know each other, because of
/// NAT, a load balancer or a container network.
///
/// @param externalPort `cluster-external-port`: a second port for RESP, for these clients alone; 0 is none
/// @param externalTlsPort `cluster-external-tls-port`: the same with TLS; 0 is none
/// @param announceHost `cluster-announce-client-ip`: where these clients reach the node; empty for its usual host
/// @param announcePort `cluster-announce-client-port`: 0 for the port that the node listens on
/// @param announceTlsPort `cluster-announce-client-tls-port`: 0 for the port that the node listens on
public record ExternalAccessConfig(
        int externalPort, int externalTlsPort, String announceHost, int announcePort, int announceTlsPort) {
    static final Settings ALL = new Settings();
    static final Setting<Integer> PORT =
            ALL.number("cluster-external-port", 0, 0, 65_535).immutableButAllowSameValue();
    static final Setting<Integer> TLS_PORT =
            ALL.number("cluster-external-tls-port", 0, 0, 65_535).immutableButAllowSameValue();
    static final Setting<String> ANNOUNCE_IP =
            ALL.text("cluster-announce-client-ip", "").withAliases("cluster-announce-client-ipv4");
    static final Setting<Integer> ANNOUNCE_PORT = ALL.number("cluster-announce-client-port", 0, 0, 65_535);
    static final Setting<Integer> ANNOUNCE_TLS_PORT = ALL.number("cluster-announce-client-tls-port", 0, 0, 65_535);

    static {
        ALL.text("cluster-announce-client-ipv6", "")
                .unsupported("clients are told one address of a node: set cluster-announce-client-ip");
    }

    /// Whether external clients have a port of their own. If not, all clients get the addresses from
    /// `cluster-announce-client-…`, as in Valkey.
    public boolean hasExternalPort() {
        return externalPort != 0 || externalTlsPort != 0;
    }

    /// The settings as they are now.
    public static ExternalAccessConfig of(Config config) {
        return new ExternalAccessConfig(
                config.get(PORT),
                config.get(TLS_PORT),
                config.get(ANNOUNCE_IP),
                config.get(ANNOUNCE_PORT),
                config.get(ANNOUNCE_TLS_PORT));
    }
}
