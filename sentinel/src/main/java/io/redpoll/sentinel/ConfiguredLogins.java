package io.redpoll.sentinel;

import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.sentinel.channel.Logins;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;

/// The logins of a sentinel process. They are those of Redis Sentinel, unless `cluster-secret` is set.
final class ConfiguredLogins implements Logins, StateListener {
    private final SentinelConfig config;
    private final PeerLogin clusterSecretLogin;

    /// The settings for every shard of the cluster, as the group has agreed on them.
    private volatile Settings agreedSettings = Settings.getDefaultInstance();

    ConfiguredLogins(SentinelConfig config) {
        this.config = config;
        this.clusterSecretLogin = PeerLogin.ofClusterSecret(config.clusterSecret());
    }

    @Override
    public PeerLogin forSentinels() {
        return clusterSecretLoginOr(
                new PeerLogin(config.peerUser(), config.peerPassword(), "sentinel sentinel-user and sentinel-pass")
                        .withFallback(requirepassLogin()));
    }

    @Override
    public PeerLogin forClusterNodes() {
        var everyShard = ControlState.ALL_SHARDS_NAME;
        return clusterSecretLoginOr(loginFromSettings(everyShard, agreedSettings)
                .withFallback(loginFromSettings(everyShard, config.masterSettings(everyShard)))
                .withFallback(requirepassLogin()));
    }

    @Override
    public PeerLogin forShard(Shard shard) {
        var own = loginFromCredentials(
                shard.name(), shard.directives().authUser(), shard.directives().authPass());
        if (shard.isStandalone()) {
            return own.withFallback(clusterSecretLogin);
        }
        return own.password().isEmpty() ? forClusterNodes() : clusterSecretLoginOr(own);
    }

    @Override
    public String commandName(String master, String command) {
        return config.localSettings().commandName(master, command);
    }

    private PeerLogin clusterSecretLoginOr(PeerLogin withoutSecret) {
        return clusterSecretLogin.password().isEmpty() ? withoutSecret : clusterSecretLogin;
    }

    private PeerLogin requirepassLogin() {
        return new PeerLogin("", config.password(), "requirepass");
    }

    private static PeerLogin loginFromSettings(String name, Settings settings) {
        return loginFromCredentials(name, settings.getAuthUser(), settings.getAuthPass());
    }

    private static PeerLogin loginFromCredentials(String name, String user, String password) {
        return new PeerLogin(user, password, "sentinel auth-user and auth-pass for " + name);
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        agreedSettings = after.settings(ControlState.ALL_SHARDS_NAME);
    }
}
