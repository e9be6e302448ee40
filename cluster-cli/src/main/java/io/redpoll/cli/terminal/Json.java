package io.redpoll.cli.terminal;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/// Writes the output of `--json`. Names in it must not change, because scripts depend on them.
public final class Json {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private Json() {}

    public static ObjectNode newObject() {
        return JsonNodeFactory.instance.objectNode();
    }

    public static void print(Terminal terminal, JsonNode node) {
        terminal.printLine(MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(node));
    }
}
