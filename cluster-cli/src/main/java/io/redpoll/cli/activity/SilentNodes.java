package io.redpoll.cli.activity;

import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/// The nodes that are missing in a result, because they did not answer.
public record SilentNodes(List<HostAndPort> addresses) {
    static SilentNodes of(Collection<HostAndPort> addresses) {
        return new SilentNodes(List.copyOf(addresses));
    }

    void printWarning(Terminal terminal) {
        if (!addresses.isEmpty()) {
            terminal.printLine("%s incomplete, because these nodes do not answer: %s"
                    .formatted(
                            terminal.styled(Style.DOUBTFUL, "[WARN]"),
                            addresses.stream().map(HostAndPort::displayText).collect(Collectors.joining(", "))));
        }
    }

    public void addToJson(ObjectNode json) {
        var list = json.putArray("silent");
        addresses.forEach(node -> list.add(node.displayText()));
    }
}
