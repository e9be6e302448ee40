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
    private final PeerLogin secret;

    /// The settings for every shard of the cluster, as the group has agreed on them.
    private volatile Settings agreed = Settings.getDefaultInstance();

    ConfiguredLogins(SentinelConfig config) {
        this.config = config;
        this.secret = PeerLogin.ofClusterSecret(config.ownSecret());
    }

    @Override
    public PeerLogin atSentinels() {
        return orSecret(
                new PeerLogin(config.peerUser(), config.peerPassword(), "sentinel sentinel-user and sentinel-pass")
                        .withFallback(ownPassword()));
    }

    @Override
    public PeerLogin atCluster() {
        var everyShard = ControlState.EVERY_SHARD;
        return orSecret(login(everyShard, agreed)
                .withFallback(login(everyShard, config.settings(everyShard)))
                .withFallback(ownPassword()));
    }

    @Override
    public PeerLogin at(Shard shard) {
        var own = login(
                shard.name(), shard.directives().authUser(), shard.directives().authPass());
        if (shard.plain()) {
            return own.withFallback(secret);
        }
        return own.password().isEmpty() ? atCluster() : orSecret(own);
    }

    @Override
    public String commandName(String master, String command) {
        return config.local().commandName(master, command);
    }

    private PeerLogin orSecret(PeerLogin withoutSecret) {
        return secret.password().isEmpty() ? withoutSecret : secret;
    }

    private PeerLogin ownPassword() {
        return new PeerLogin("", config.password(), "requirepass");
    }

    private static PeerLogin login(String name, Settings settings) {
        return login(name, settings.getAuthUser(), settings.getAuthPass());
    }

    private static PeerLogin login(String name, String user, String password) {
        return new PeerLogin(user, password, "sentinel auth-user and auth-pass for " + name);
    }

    @Override
    public void applied(ControlState before, ControlState after, ControlEntry entry) {
        agreed = after.settings(ControlState.EVERY_SHARD);
    }
}
