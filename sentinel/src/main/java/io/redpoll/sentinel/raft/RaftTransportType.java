package io.redpoll.sentinel.raft;

import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;

/// Makes a Ratis server use a [RaftTransport]. Public only because Ratis creates it by its name.
public final class RaftTransportType implements RpcType {
    private static final String TRANSPORT_PARAMETER = "redpoll.transport";

    /// Changes the properties of a server so that it uses the transport, and returns the parameters for it.
    static Parameters configureServer(RaftTransport transport, RaftProperties properties) {
        RaftConfigKeys.Rpc.setType(properties, new RaftTransportType());
        var parameters = new Parameters();
        parameters.put(TRANSPORT_PARAMETER, transport, RaftTransport.class);
        return parameters;
    }

    @Override
    public String name() {
        return RaftTransportType.class.getName();
    }

    @Override
    public ServerFactory newFactory(Parameters parameters) {
        return new ServerFactory() {
            @Override
            public RaftServerRpc newRaftServerRpc(RaftServer server) {
                return parameters.getNonNull(TRANSPORT_PARAMETER, RaftTransport.class);
            }

            @Override
            public RpcType getRpcType() {
                return RaftTransportType.this;
            }
        };
    }
}
