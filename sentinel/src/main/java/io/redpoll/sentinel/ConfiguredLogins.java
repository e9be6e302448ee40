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
    private volatile Settings committedAllShardsSettings = Settings.getDefaultInstance();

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
        var allShardsName = ControlState.ALL_SHARDS_NAME;
        return clusterSecretLoginOr(loginFromSettings(allShardsName, committedAllShardsSettings)
                .withFallback(loginFromSettings(allShardsName, config.masterSettings(allShardsName)))
                .withFallback(requirepassLogin()));
    }

    @Override
    public PeerLogin forShard(Shard shard) {
        var shardLogin = loginFromCredentials(
                shard.name(), shard.directives().authUser(), shard.directives().authPass());
        if (shard.isStandalone()) {
            return shardLogin.withFallback(clusterSecretLogin);
        }
        return shardLogin.password().isEmpty() ? forClusterNodes() : clusterSecretLoginOr(shardLogin);
    }

    @Override
    public String renamedCommandName(String masterName, String command) {
        return config.localSettings().renamedCommandName(masterName, command);
    }

    private PeerLogin clusterSecretLoginOr(PeerLogin fallbackLogin) {
        return clusterSecretLogin.password().isEmpty() ? fallbackLogin : clusterSecretLogin;
    }

    private PeerLogin requirepassLogin() {
        return new PeerLogin("", config.requirepass(), "requirepass");
    }

    private static PeerLogin loginFromSettings(String shardName, Settings settings) {
        return loginFromCredentials(shardName, settings.getAuthUser(), settings.getAuthPass());
    }

    private static PeerLogin loginFromCredentials(String shardName, String user, String password) {
        return new PeerLogin(user, password, "sentinel auth-user and auth-pass for " + shardName);
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        committedAllShardsSettings = after.settingsOfShard(ControlState.ALL_SHARDS_NAME);
    }
}
