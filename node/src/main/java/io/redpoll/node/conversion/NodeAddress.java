package io.redpoll.node.conversion;

import com.google.common.base.Splitter;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.HashMap;

/// The second field of a line of `nodes.conf`.
///
/// ```text
/// ip:port@bus-port[,hostname[,name=value …]]
/// ```
///
/// `port` is the TLS port with `tls-cluster yes`. Since Redis 7.2, `tcp-port` or `tls-port` is the other port.
///
/// @param host empty if it is not known
/// @param tcpPort 0 if the field does not have it, like `tlsPort`
/// @param shardId empty before Redis 7.2
record NodeAddress(String host, int port, int tcpPort, int tlsPort, String hostname, String shardId) {
    /// @throws IllegalArgumentException with the reason if the field has another format
    static NodeAddress parse(String field) {
        var parts = Splitter.on(',').splitToList(field);
        var withoutBusPort = Splitter.on('@').splitToList(parts.getFirst()).getFirst();
        if (!withoutBusPort.contains(":")) {
            throw new IllegalArgumentException("the address has no port");
        }
        var address = HostAndPort.parse(withoutBusPort);
        var options = new HashMap<String, String>();
        parts.stream()
                .skip(2)
                .map(Splitter.on('=').limit(2)::splitToList)
                .forEach(option -> options.put(option.getFirst(), option.getLast()));
        var hostname = parts.size() > 1 ? parts.get(1) : "";
        var shardId = options.getOrDefault("shard-id", "");
        return new NodeAddress(
                address.host(),
                address.port(),
                Integer.parseInt(options.getOrDefault("tcp-port", "0")),
                Integer.parseInt(options.getOrDefault("tls-port", "0")),
                HostAndPort.isValid(hostname, 0) ? hostname : "",
                NodeLine.ID.matcher(shardId).matches() ? shardId : "");
    }

    boolean isKnown() {
        return HostAndPort.isValid(host, port) && port > 0;
    }

    /// The node's entry for the cluster map, until it announces itself.
    ///
    /// @param usesTls whether the nodes connect to each other with TLS
    NodeEntry toEntry(String id, boolean usesTls) {
        int plain = tcpPort > 0 ? tcpPort : port;
        int encrypted = tlsPort > 0 ? tlsPort : usesTls || tcpPort > 0 ? port : 0;
        return NodeEntry.newBuilder()
                .setId(id)
                .setHost(host)
                .setHostname(hostname)
                .setPort(plain)
                .setTlsPort(encrypted)
                .setPeerPort(usesTls ? encrypted : plain)
                .build();
    }
}
