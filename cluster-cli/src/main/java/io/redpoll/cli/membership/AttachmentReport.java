package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.cli.terminal.TextTable;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Collects and prints the result of `sentinels attach` and `detach` for each sentinel.
final class AttachmentReport {
    private final Terminal terminal;
    private final ClusterOptions options;
    private final Map<HostAndPort, String> rows = new LinkedHashMap<>();

    AttachmentReport(Terminal terminal, ClusterOptions options) {
        this.terminal = terminal;
        this.options = options;
    }

    void progress(String text) {
        options.progress(terminal).accept(text);
    }

    void row(HostAndPort sentinel, String result) {
        rows.put(sentinel, result);
    }

    /// @param sentinels the members of the group after the command
    /// @param hint what is left to do for the operator
    void print(List<HostAndPort> sentinels, String hint) {
        if (options.isJson()) {
            var json = Json.object();
            var now = json.putArray("sentinels");
            sentinels.forEach(sentinel -> now.add(sentinel.displayText()));
            var results = json.putObject("results");
            rows.forEach((sentinel, result) -> results.put(sentinel.displayText(), result));
            Json.print(terminal, json);
            return;
        }
        var table = new TextTable("sentinel", "result");
        rows.forEach(table::row);
        table.print(terminal);
        terminal.line("%s the cluster has %d sentinels. %s"
                .formatted(terminal.styled(Style.GOOD, "[OK]"), sentinels.size(), hint));
    }
}
