package io.redpoll.node.differential;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Compares what a node says about itself with what a real server says: the names in INFO and CLIENT INFO, COMMAND
/// INFO, and COMMAND DOCS without its sentences.
@Needs(REAL_SERVER)
class SelfDescriptionTest {
    /// The fields of INFO that a node has in every dialect.
    private static final Pattern OWN_FIELDS = Pattern.compile(
            "server_name|redpoll_version|java_version|availability_zone|used_memory_(heap.*|journal|buffers|jvm)"
                    + "|allocator_swapped|mem_ceiling|mem_heap_.*|aof_commands_loaded|disk_.*|epoch|durable_offset|cut_off|undone_.*|replication_mode");

    /// The fields of INFO whose value has named parts.
    private static final Pattern COMPOUND_FIELDS = Pattern.compile("db0|cmdstat_set|io_thread_0|engine_0");

    /// The fields of COMMAND with sentences, with names that the authors are free to choose, or with history.
    private static final Set<String> IGNORED_FIELDS =
            Set.of("notes", "summary", "complexity", "history", "replaced_by", "name", "display_text");

    /// Commands whose arguments the notation of a syntax cannot express: a pattern as a key, or an empty keyword.
    private static final Set<String> COMMANDS_WITH_OTHER_ARGUMENTS = Set.of("sort", "sort_ro", "migrate");

    @ParameterizedTest
    @EnumSource
    void descriptionsMatchARealServer(RealServer server, @TempDir Path directory) throws IOException {
        try (var real = server.start(directory);
                var node = TestServers.start("--dialect", server.dialect());
                var theirs = new RespClient(real.port());
                var ours = new RespClient(node.port())) {
            for (var client : List.of(theirs, ours)) {
                client.ask("HELLO 3");
                client.ask("CONFIG RESETSTAT");
                client.ask("CONFIG SET slowlog-log-slower-than 0");
                client.ask("SET a b");
                client.ask("HSETEX h EX 1000 FIELDS 1 a b");
            }
            for (var sections : List.of("default", "everything")) {
                assertEquals("", describeDifferences(infoNames(theirs, sections), infoNames(ours, sections)));
            }
            assertEquals(clientFieldNames(theirs), clientFieldNames(ours));
            assertSameForSharedCommands(commandInfos(theirs), commandInfos(ours));
            assertSameForSharedCommands(commandDocs(theirs), commandDocs(ours));
        }
    }

    private static Set<String> infoNames(RespClient client, String sections) throws IOException {
        var names = new TreeSet<String>();
        var section = "";
        for (var line : client.askReply("INFO", sections)
                .text()
                .replaceFirst("^txt:", "")
                .lines()
                .toList()) {
            var name = line.split(":", 2)[0];
            if (line.startsWith("#")) {
                section = line;
                names.add(section);
            } else if (COMPOUND_FIELDS.matcher(name).matches()) {
                names.add(section + " " + line.replaceAll("=[^,]*", ""));
            } else if (!line.isEmpty() && !OWN_FIELDS.matcher(name).matches() && !section.equals("# Modules")) {
                names.add(section + " " + name);
            }
        }
        return names;
    }

    private static String clientFieldNames(RespClient client) throws IOException {
        return client.askReply("CLIENT", "INFO").text().replaceAll("=\\S*", "");
    }

    private static Map<String, String> commandInfos(RespClient client) throws IOException {
        var found = new HashMap<String, String>();
        collectInfos(client.askReply("COMMAND"), found);
        return found;
    }

    private static void collectInfos(Reply commands, Map<String, String> into) {
        for (var command : commands.items()) {
            var fields = command.items();
            into.put(
                    fields.getFirst().text(),
                    without(IGNORED_FIELDS, command.withItems(fields.subList(0, 9)))
                            .toString());
            collectInfos(fields.get(9), into);
        }
    }

    private static Map<String, String> commandDocs(RespClient client) throws IOException {
        var found = new HashMap<String, String>();
        collectDocs(client.askReply("COMMAND", "DOCS"), found);
        return found;
    }

    private static void collectDocs(Reply commands, Map<String, String> into) {
        for (int i = 0; i < commands.items().size(); i += 2) {
            var name = commands.items().get(i).text();
            var docs = commands.items().get(i + 1);
            var arguments = without(
                            Sets.union(IGNORED_FIELDS, Set.of("since", "deprecated_since")), docs.get("arguments"))
                    .toString()
                    // Valkey gives the number of fields of some hash commands a key specification.
                    .replace("$integer, $key_spec_index, :0", "$integer");
            into.put(
                    name,
                    without(Sets.union(IGNORED_FIELDS, Set.of("arguments", "subcommands")), docs)
                            + (COMMANDS_WITH_OTHER_ARGUMENTS.contains(name) ? "" : " " + arguments));
            collectDocs(docs.get("subcommands"), into);
        }
    }

    /// A reply without these fields in any of its maps.
    private static Reply without(Set<String> fields, Reply reply) {
        var items = new ArrayList<Reply>();
        for (int i = 0; i < reply.items().size(); i++) {
            if (reply.type() != '%'
                    || !fields.contains(reply.items().get(i - i % 2).text())) {
                items.add(without(fields, reply.items().get(i)));
            }
        }
        return reply.withItems(items);
    }

    private static void assertSameForSharedCommands(Map<String, String> theirs, Map<String, String> ours) {
        var shared = Sets.intersection(theirs.keySet(), ours.keySet());
        assertTrue(shared.size() > 300, "too few commands are compared");
        assertEquals("", describeDifferences(lines(theirs, shared), lines(ours, shared)));
    }

    private static Set<String> lines(Map<String, String> descriptions, Set<String> names) {
        return names.stream().map(name -> name + " " + descriptions.get(name)).collect(Collectors.toSet());
    }

    private static String describeDifferences(Set<String> theirs, Set<String> ours) {
        return Sets.symmetricDifference(theirs, ours).stream()
                .sorted()
                .map(line -> (theirs.contains(line) ? "\ntheirs " : "\nours   ") + line)
                .collect(Collectors.joining());
    }
}
