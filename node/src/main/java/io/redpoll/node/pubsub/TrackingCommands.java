package io.redpoll.node.pubsub;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.SYNTAX;
import static io.redpoll.node.error.CommandException.error;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Options;
import io.redpoll.node.session.KeyTracking;
import io.redpoll.node.session.Sessions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Client-side caching: the node tells clients when keys that they have read change.
public final class TrackingCommands implements Family {
    private final Tracking tracking;
    private final Sessions sessions;

    public TrackingCommands(Tracking tracking, Sessions sessions) {
        this.tracking = tracking;
        this.sessions = sessions;
    }

    @Override
    public Group group() {
        return Group.CONNECTION;
    }

    final Command clientTracking = runs(
                    "client|tracking <ON|OFF> [REDIRECT client-id:integer] [PREFIX prefix [PREFIX prefix ...]] [BCAST]"
                            + " [OPTIN] [OPTOUT] [NOLOOP]",
                    NOSCRIPT,
                    LOADING,
                    STALE)
            .does("Switches client-side caching on or off: messages about changes of keys that the client has read.")
            .since("6.0.0", "O(1)")
            .by(this::clientTracking);

    /// Replies with OK. With BCAST, the client keeps the prefixes of earlier calls.
    void clientTracking(Call call) {
        call.requireArgumentsFitHeap(3);
        var trackingOptions = new TrackingOptions();
        var options = call.optionsFrom(3);
        while (options.next()) {
            trackingOptions.parseOption(options, sessions);
        }
        if (call.at(2).is("OFF")) {
            tracking.disableFor(call.session());
        } else if (call.at(2).is("ON")) {
            tracking.enableFor(
                    call.session(),
                    trackingOptions.toTrackingMode(
                            call.session().subscriptions().tracking()));
        } else {
            throw SYNTAX;
        }
        call.reply().ok();
    }

    final Command clientCaching = runs("client|caching <YES|NO>", NOSCRIPT, LOADING, STALE)
            .does("Decides whether the keys of the next command are tracked.")
            .since("6.0.0", "O(1)")
            .by(this::clientCaching);

    /// Replies with OK.
    void clientCaching(Call call) {
        var trackingMode = call.session().subscriptions().tracking();
        if (trackingMode == null) {
            throw error(
                    "CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode"
                            + " enabled");
        }
        if (call.at(2).is("YES")) {
            if (!trackingMode.isOptIn()) {
                throw error("CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
            }
        } else if (!call.at(2).is("NO")) {
            throw SYNTAX;
        } else if (!trackingMode.isOptOut()) {
            throw error("CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
        }
        trackingMode.setCachingFlag(true);
        call.reply().ok();
    }

    final Command clientGetredir = runs("client|getredir", NOSCRIPT, LOADING, STALE)
            .does("Returns the id of the client that gets the invalidation messages.")
            .since("6.0.0", "O(1)")
            .by(this::clientGetredir);

    /// Replies with the id of the client that gets the messages; 0 if it is this one, -1 if the client does not use
    /// tracking.
    void clientGetredir(Call call) {
        call.reply().integer(redirectIdOf(call.session().subscriptions().tracking()));
    }

    private static long redirectIdOf(@Nullable KeyTracking trackingMode) {
        return trackingMode == null ? -1 : trackingMode.redirectClientId();
    }

    final Command clientTrackinginfo = runs("client|trackinginfo", NOSCRIPT, LOADING, STALE)
            .does("Returns the tracking settings of this connection.")
            .since("6.2.0", "O(1)")
            .by(this::clientTrackinginfo);

    /// Replies with a map: flags, redirect as for [#clientGetredir(Call)], and prefixes.
    void clientTrackinginfo(Call call) {
        var trackingMode = call.session().subscriptions().tracking();
        var reply = call.reply();
        reply.map(3);
        reply.bulk("flags");
        var flags = flagNamesOf(trackingMode);
        reply.set(flags.size());
        flags.forEach(reply::bulk);
        reply.bulk("redirect");
        reply.integer(redirectIdOf(trackingMode));
        reply.bulk("prefixes");
        var prefixes = trackingMode == null ? List.<byte[]>of() : trackingMode.keyPrefixes();
        reply.array(prefixes.size());
        prefixes.forEach(reply::bulk);
    }

    private static List<String> flagNamesOf(@Nullable KeyTracking trackingMode) {
        if (trackingMode == null) {
            return List.of("off");
        }
        var flags = new ArrayList<>(List.of("on"));
        if (trackingMode.isBroadcastMode()) {
            flags.add("bcast");
        }
        if (trackingMode.isOptIn()) {
            flags.add("optin");
        }
        if (trackingMode.isOptOut()) {
            flags.add("optout");
        }
        if (trackingMode.hasCachingFlag()) {
            flags.add(trackingMode.isOptIn() ? "caching-yes" : "caching-no");
        }
        if (trackingMode.skipsOwnWrites()) {
            flags.add("noloop");
        }
        if (trackingMode.isRedirectBroken()) {
            flags.add("broken_redirect");
        }
        return List.copyOf(flags);
    }

    /// The options of CLIENT TRACKING.
    private static final class TrackingOptions {
        /// The prefix of all keys.
        private static final byte[] EMPTY_PREFIX = {};

        private final List<byte[]> prefixes = new ArrayList<>();
        private long redirectClientId;
        private boolean isBroadcast;
        private boolean isOptIn;
        private boolean isOptOut;
        private boolean isNoLoop;

        /// As in Redis, options are parsed and checked before ON or OFF (networking.c, clientCommand).
        void parseOption(Options options, Sessions sessions) {
            if (options.is("REDIRECT") && options.hasArgumentsLeft(1)) {
                if (redirectClientId != 0) {
                    throw error("A client can only redirect to a single other client");
                }
                redirectClientId = options.nextLong();
                if (sessions.find(redirectClientId) == null) {
                    throw error("The client ID you want redirect to does not exist");
                }
            } else if (options.is("BCAST")) {
                isBroadcast = true;
            } else if (options.is("OPTIN")) {
                isOptIn = true;
            } else if (options.is("OPTOUT")) {
                isOptOut = true;
            } else if (options.is("NOLOOP")) {
                isNoLoop = true;
            } else if (options.is("PREFIX") && options.hasArgumentsLeft(1)) {
                if (prefixes.size() == Tracking.PREFIXES_MAX) {
                    throw Tracking.tooManyPrefixesError();
                }
                prefixes.add(options.value().toBytes());
            } else {
                throw SYNTAX;
            }
        }

        /// The new mode, if the options are compatible with each other and with the former mode.
        KeyTracking toTrackingMode(@Nullable KeyTracking previousMode) {
            if (!isBroadcast && !prefixes.isEmpty()) {
                throw error("PREFIX option requires BCAST mode to be enabled");
            }
            if (previousMode != null && previousMode.isBroadcastMode() != isBroadcast) {
                throw error("You can't switch BCAST mode on/off before disabling tracking for this client, and then"
                        + " re-enabling it with a different mode.");
            }
            if (isBroadcast && (isOptIn || isOptOut)) {
                throw error("OPTIN and OPTOUT are not compatible with BCAST");
            }
            if (isOptIn && isOptOut) {
                throw error("You can't specify both OPTIN mode and OPTOUT mode");
            }
            if (previousMode != null
                    && ((isOptIn && previousMode.isOptOut()) || (isOptOut && previousMode.isOptIn()))) {
                throw error("You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then"
                        + " re-enabling it with a different mode.");
            }
            var mergedPrefixes = isBroadcast ? mergePrefixes(previousMode) : List.<byte[]>of();
            return new KeyTracking(isBroadcast, isOptIn, isOptOut, isNoLoop, redirectClientId, mergedPrefixes);
        }

        private List<byte[]> mergePrefixes(@Nullable KeyTracking previousMode) {
            var existingPrefixes = previousMode == null ? List.<byte[]>of() : previousMode.keyPrefixes();
            var mergedPrefixes = new TreeSet<byte[]>(Arrays::compareUnsigned);
            mergedPrefixes.addAll(existingPrefixes);
            for (var prefix : prefixes) {
                requireNoOverlap(prefix, mergedPrefixes, "an existing");
            }
            var checkedNewPrefixes = new TreeSet<byte[]>(Arrays::compareUnsigned);
            for (var prefix : prefixes.reversed()) {
                requireNoOverlap(prefix, checkedNewPrefixes, "another provided");
                checkedNewPrefixes.add(prefix);
            }
            mergedPrefixes.addAll(prefixes);
            if (prefixes.isEmpty()) {
                mergedPrefixes.add(EMPTY_PREFIX); // as in Redis, also if the client has other prefixes
            }
            return List.copyOf(mergedPrefixes);
        }

        private static String prefixAsString(byte[] prefix) {
            return new String(prefix, StandardCharsets.UTF_8);
        }

        /// Refuses a prefix that overlaps another, that is, if one of them begins with the other. Apart from
        /// the empty prefix, the others do not overlap each other, so only the empty prefix and the neighbours
        /// in sort order need to be checked.
        private static void requireNoOverlap(byte[] prefix, NavigableSet<byte[]> others, String othersDescription) {
            for (var other : Arrays.asList(others.floor(EMPTY_PREFIX), others.floor(prefix), others.ceiling(prefix))) {
                int comparableLength = other == null ? 0 : Math.min(prefix.length, other.length);
                if (other != null && Arrays.equals(prefix, 0, comparableLength, other, 0, comparableLength)) {
                    throw error(
                            "Prefix '" + prefixAsString(prefix) + "' overlaps with " + othersDescription + " prefix '"
                                    + prefixAsString(other) + "'. Prefixes for a single client must not overlap.");
                }
            }
        }
    }
}
