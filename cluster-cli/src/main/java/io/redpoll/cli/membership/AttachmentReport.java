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
    private final Map<HostAndPort, String> resultBySentinel = new LinkedHashMap<>();

    AttachmentReport(Terminal terminal, ClusterOptions options) {
        this.terminal = terminal;
        this.options = options;
    }

    void showProgress(String text) {
        options.progressPrinter(terminal).accept(text);
    }

    void addResult(HostAndPort sentinel, String result) {
        resultBySentinel.put(sentinel, result);
    }

    /// @param sentinels the members of the group after the command
    /// @param closingHint what is left to do for the operator
    void print(List<HostAndPort> sentinels, String closingHint) {
        if (options.isJsonOutput()) {
            var json = Json.newObject();
            var sentinelsJson = json.putArray("sentinels");
            sentinels.forEach(sentinel -> sentinelsJson.add(sentinel.displayText()));
            var results = json.putObject("results");
            resultBySentinel.forEach((sentinel, result) -> results.put(sentinel.displayText(), result));
            Json.print(terminal, json);
            return;
        }
        var table = new TextTable("sentinel", "result");
        resultBySentinel.forEach(table::addRow);
        table.print(terminal);
        terminal.printLine("%s the cluster has %d sentinels. %s"
                .formatted(terminal.styled(Style.GOOD, "[OK]"), sentinels.size(), closingHint));
    }
}
