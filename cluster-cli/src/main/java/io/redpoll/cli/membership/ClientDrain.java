package io.redpoll.cli.membership;

import io.redpoll.cli.activity.Counters;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.proto.cluster.HostAndPort;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Waits until clients have stopped sending commands to a node that no longer has slots.
///
/// A client learns from redirects that slots have moved, but may update its slot map only seconds later. If the node
/// has left the cluster by then, Lettuce closes its connection to the node, and a command that it is just sending
/// there fails.
final class ClientDrain {
    /// The clients count as gone if the node has not redirected any for this long.
    private static final Duration REDIRECT_FREE_PERIOD = Duration.ofSeconds(2);

    /// Some clients never update their slot map, so the wait ends after this many periods of
    /// [#REDIRECT_FREE_PERIOD].
    private static final int WAIT_PERIODS_MAX = 15;

    private ClientDrain() {}

    /// @param wasMaster whether the node may have served slots until now. Otherwise, this method returns at once if the
    ///     node has never redirected a client
    static void awaitNoRedirects(
            HostAndPort address, boolean wasMaster, Credentials credentials, Consumer<String> progressPrinter) {
        var previousCounts = readRedirectCounts(address, credentials);
        if (previousCounts.isEmpty() && !wasMaster) {
            return;
        }
        progressPrinter.accept("Waiting until clients no longer use " + address.displayText());
        for (int period = 0; period < WAIT_PERIODS_MAX; period++) {
            Pause.sleep(REDIRECT_FREE_PERIOD);
            var currentCounts = readRedirectCounts(address, credentials);
            if (currentCounts.isEmpty() || currentCounts.equals(previousCounts)) {
                return;
            }
            previousCounts = currentCounts;
        }
    }

    /// The node's counts of MOVED and ASK replies, as text; empty if there are none, or if the node cannot be asked.
    private static List<String> readRedirectCounts(HostAndPort address, Credentials credentials) {
        try (var connection = new ServerConnection(address, credentials)) {
            var errorStats = Counters.readInfo(connection, "errorstats");
            return Stream.of("errorstat_MOVED", "errorstat_ASK")
                    .filter(errorStats::containsKey)
                    .map(errorStats::get)
                    .toList();
        } catch (OperatorException down) {
            return List.of();
        }
    }
}
