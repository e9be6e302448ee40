package io.redpoll.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.common.graph.Graph;
import com.google.common.graph.GraphBuilder;
import com.google.common.graph.Graphs;
import com.google.common.graph.MutableGraph;
import io.redpoll.cli.ClusterCli;
import io.redpoll.lua.LuaTable;
import io.redpoll.node.Node;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.sentinel.Sentinel;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Few classes of a package may depend on each other in a cycle. A nested class counts as its top-level class.
///
/// The dependencies come from `jdeps`, because ArchUnit does not see the use of a constant.
@Tag("slow")
class ClassCyclesTest {
    private static final int CYCLE_CLASSES_MAX = 6;
    private static final String GENERATED_PACKAGE = "io.redpoll.proto.rpc";

    /// A line of `jdeps` in which both classes have the same package.
    private static final Pattern DEPENDENCY =
            Pattern.compile("(?m)^\\s+(([a-z0-9.]+)\\.[A-Z]\\w*)\\S*\\s+-> (\\2\\.[A-Z]\\w*)");

    @ParameterizedTest
    @ValueSource(
            classes = {Slice.class, RespReader.class, LuaTable.class, Node.class, Sentinel.class, ClusterCli.class})
    void moduleHasNoLargeCycle(Class<?> classOfModule) throws URISyntaxException {
        var uses = dependencies(classOfModule);
        var usedBy = Graphs.transpose(uses);
        var large = new HashSet<Set<String>>();
        for (var name : uses.nodes()) {
            var cycle = new TreeSet<>(Graphs.reachableNodes(uses, name));
            cycle.retainAll(Graphs.reachableNodes(usedBy, name));
            if (cycle.size() > CYCLE_CLASSES_MAX) {
                large.add(cycle);
            }
        }

        assertFalse(uses.edges().isEmpty(), "jdeps has found no dependency");
        assertEquals(Set.of(), large);
    }

    private static Graph<String> dependencies(Class<?> classOfModule) throws URISyntaxException {
        var classes = Path.of(classOfModule
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        var output = new StringWriter();
        var writer = new PrintWriter(output);
        var jdeps = ToolProvider.findFirst("jdeps").orElseThrow();
        assertEquals(
                0, jdeps.run(writer, writer, "-verbose:class", "-filter:none", classes.toString()), output::toString);

        MutableGraph<String> graph =
                GraphBuilder.directed().allowsSelfLoops(true).build();
        DEPENDENCY
                .matcher(output.toString())
                .results()
                .filter(line -> !line.group(2).equals(GENERATED_PACKAGE))
                .forEach(line -> graph.putEdge(line.group(1), line.group(3)));
        return graph;
    }
}
