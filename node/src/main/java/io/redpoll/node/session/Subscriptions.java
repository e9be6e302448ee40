package io.redpoll.node.session;

import org.jspecify.annotations.Nullable;

/// What a client has subscribed to: channels, invalidations of cached keys, and MONITOR. The messages reach it through
/// its [Mailbox]. Safe for any thread.
public final class Subscriptions {
    private volatile int channels;
    private volatile int patterns;
    private volatile int shardChannels;
    private volatile boolean isMonitor;
    private volatile @Nullable KeyTracking tracking;

    Subscriptions() {}

    public int channelCount() {
        return channels;
    }

    public int patternCount() {
        return patterns;
    }

    public int shardChannelCount() {
        return shardChannels;
    }

    public void setCounts(int channelCount, int patternCount, int shardChannelCount) {
        channels = channelCount;
        patterns = patternCount;
        shardChannels = shardChannelCount;
    }

    /// Whether the client is subscribed to any channel or pattern.
    public boolean isSubscriber() {
        return channels + patterns + shardChannels > 0;
    }

    /// Whether the client sees every command (MONITOR).
    public boolean isMonitor() {
        return isMonitor;
    }

    public void setMonitor(boolean enabled) {
        isMonitor = enabled;
    }

    /// What CLIENT TRACKING asked for; null if it is off.
    public @Nullable KeyTracking tracking() {
        return tracking;
    }

    public void setTracking(@Nullable KeyTracking newTracking) {
        tracking = newTracking;
    }
}
