package io.redpoll.chaos.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/// The Helm chart in `deploy/chart`, as Helm renders it.
public final class Chart {
    public static final Path DIRECTORY = Programs.home().resolve("deploy/chart");

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private Chart() {}

    /// The output of `helm template` for the release `redpoll`.
    public static String rendered(String... options) throws IOException {
        var file = Files.createTempFile("redpoll-", ".yaml");
        try {
            // Write only the standard output to the file, so that it has the manifests without Helm's messages.
            var command = new ArrayList<>(List.of("sh", "-c", "exec helm template redpoll \"$@\" >\"$0\""));
            command.addAll(List.of(file.toString(), DIRECTORY.toString()));
            command.addAll(List.of(options));
            var outcome = Programs.run(LIMIT, command.toArray(String[]::new));
            assertEquals(0, outcome.code(), outcome.output());
            return Files.readString(file);
        } finally {
            Files.delete(file);
        }
    }

    public static JsonNode object(String kind, String name, String manifests) {
        return objects(manifests).stream()
                .filter(object -> object.get("kind").asString().equals(kind)
                        && object.at("/metadata/name").asString().equals(name))
                .findFirst()
                .orElseThrow();
    }

    public static List<JsonNode> objects(String manifests) {
        var json = new ObjectMapper();
        var objects = new ArrayList<JsonNode>();
        for (var document : new Yaml().loadAll(manifests)) {
            if (document != null) {
                objects.add(json.valueToTree(document));
            }
        }
        return objects;
    }
}
