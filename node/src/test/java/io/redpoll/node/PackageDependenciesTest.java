package io.redpoll.node;

import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.redpoll.platform.bytes.Slice;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// The packages of a node, lowest first. A package may use those of earlier lines, and none of its own line.
/// [Node], at the top, uses them all.
class PackageDependenciesTest {
    private static final List<List<String>> LINES = List.of(
            List.of("metrics"),
            List.of("config", "memory", "regex"),
            List.of("module"),
            List.of("bloom"),
            List.of("store", "journal"),
            List.of("rdb"),
            List.of("error"),
            List.of("session"),
            List.of("command"),
            List.of("family", "rebuild", "security", "pubsub", "cluster"),
            List.of("changes"),
            List.of("dispatch", "bus", "shard", "conversion"),
            List.of("replay"),
            List.of("persistence", "scripting", "migration"),
            List.of("introspection", "replication", "server"),
            List.of("backup"));

    private static final String ROOT = "io.redpoll.node";

    /// The methods that the compiler generates for a record. They use every component, so they do not count as readers.
    private static final Set<String> GENERATED = Set.of("<init>", "equals", "hashCode", "toString");

    static {
        // Classes outside our packages are needed by name only, and reading them would take most of the time.
        ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
    }

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages(ROOT, "io.redpoll.platform.bytes", "io.redpoll.proto.resp");

    @Test
    void packageDependsOnlyOnLowerLayers() {
        var lines = lines();
        var violations = new TreeSet<String>();
        for (var user : CLASSES) {
            for (var dependency : user.getDirectDependenciesFromSelf()) {
                String from = packageOf(user);
                String to = packageOf(dependency.getTargetClass());
                if (!from.isEmpty() && !to.isEmpty() && !from.equals(to) && line(from, lines) <= line(to, lines)) {
                    violations.add(dependency.getDescription());
                }
            }
        }
        assertEquals("", String.join("\n", violations));
    }

    @Test
    void everyPackageIsAssignedToALayer() {
        var unknown = new TreeSet<String>();
        CLASSES.forEach(type -> unknown.add(packageOf(type)));
        unknown.removeAll(lines().keySet());
        unknown.remove("");
        assertEquals("[]", unknown.toString());
    }

    @Test
    void dependencyScanFindsClasses() {
        assertFalse(CLASSES.isEmpty());
        assertEquals("store", packageOf(CLASSES.get("io.redpoll.node.store.Keyspace")));
    }

    @Test
    void protoUsesNoPackageOfTheNode() {
        noClasses()
                .that()
                .resideInAPackage("io.redpoll.proto..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(ROOT + "..")
                .check(CLASSES);
    }

    @Test
    void storeDependsOnNeitherRespNorNetty() {
        noClasses()
                .that()
                .resideInAnyPackage(ROOT + ".store..", ROOT + ".memory..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.netty..", "io.redpoll.proto.resp..", "io.redpoll.proto.rpc..", "io.grpc..")
                .check(CLASSES);
    }

    @Test
    void thePackagesOfTheStoreFormLayers() {
        var lowestFirst = List.of("store.listpack", "store.tree", "store.array", "store.stream", "store");
        for (int lower = 0; lower < lowestFirst.size(); lower++) {
            for (var higher : lowestFirst.subList(lower + 1, lowestFirst.size())) {
                noClasses()
                        .that()
                        .resideInAPackage(ROOT + "." + lowestFirst.get(lower))
                        .should()
                        .dependOnClassesThat()
                        .resideInAPackage(ROOT + "." + higher)
                        .check(CLASSES);
            }
        }
    }

    /// If no code reads a directive, it must be declared as having no effect, and must not be in a configuration
    /// record.
    @Test
    void everyConfigRecordComponentIsUsed() {
        var unread = new TreeSet<String>();
        for (var type : CLASSES) {
            if (!type.isRecord()
                    || !packageOf(type).equals("config")
                    || !type.getSimpleName().endsWith("Config")) {
                continue;
            }
            for (var component : type.getFields()) {
                boolean isRead = component.getModifiers().contains(JavaModifier.STATIC)
                        || !type.getMethod(component.getName())
                                .getAccessesToSelf()
                                .isEmpty()
                        || component.getAccessesToSelf().stream()
                                .map(access -> access.getOrigin().getName())
                                .anyMatch(reader -> !GENERATED.contains(reader) && !reader.equals(component.getName()));
                if (!isRead) {
                    unread.add(component.getFullName());
                }
            }
        }
        assertEquals("[]", unread.toString());
    }

    @Test
    void noClassUsesUnsafe() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("sun.misc.Unsafe")
                .check(CLASSES);
    }

    /// The memory of `Slice.of` is never freed. The tables of settings and commands are made once.
    @Test
    void onlyConstantsGetPermanentMemory() {
        var others = CLASSES.get(Slice.class).getMethodCallsToSelf().stream()
                .filter(call -> call.getName().equals("of")
                        && !call.getOrigin().getName().equals("<clinit>"))
                .map(call -> call.getOriginOwner().getSimpleName())
                .collect(Collectors.toSet());
        assertEquals(Set.of("Slice", "Setting", "NameTable"), others);
    }

    @Test
    void onlyClockReadsWallClockTime() {
        noClasses()
                .that()
                .doNotHaveFullyQualifiedName("io.redpoll.node.metrics.Clock")
                .should()
                .callMethod(System.class, "currentTimeMillis")
                .check(CLASSES);
    }

    @Test
    void replicationSubpackagesDependOnlyOnLowerLayers() {
        noClasses()
                .that()
                .resideInAnyPackage(ROOT + ".replication.stream", ROOT + ".replication.psync")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(ROOT + ".replication")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage(ROOT + ".replication.stream")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(ROOT + ".replication.psync")
                .check(CLASSES);
    }

    /// The replication classes get a `MonotonicClock`, so that a test can control the time.
    @Test
    void replicationDoesNotReadTheSystemClock() {
        noClasses()
                .that()
                .resideInAnyPackage(ROOT + ".replication..", ROOT + ".shard", ROOT + ".backup")
                .should()
                .accessTargetWhere(target(nameMatching("nanoTime|currentTimeMillis|parkNanos|parkUntil")))
                .check(CLASSES);
    }

    private static int line(String name, Map<String, Integer> lines) {
        return lines.getOrDefault(name, Integer.MAX_VALUE);
    }

    private static Map<String, Integer> lines() {
        var lines = new HashMap<String, Integer>();
        for (int line = 0; line < LINES.size(); line++) {
            for (var name : LINES.get(line)) {
                lines.put(name, line);
            }
        }
        return lines;
    }

    /// The package of a class without the common prefix; empty for [Node] and for classes outside the node.
    private static String packageOf(JavaClass type) {
        String name = type.getPackageName();
        return name.startsWith(ROOT + ".") ? name.substring(ROOT.length() + 1).split("\\.", 2)[0] : "";
    }

    /// The JDK needs quadratic time for a long word with a Greek sigma. Redis changes only the case of ASCII
    /// letters.
    @Test
    void caseConversionIsAsciiOnly() {
        noClasses()
                .should()
                .callMethod(String.class, "toLowerCase", Locale.class)
                .orShould()
                .callMethod(String.class, "toUpperCase", Locale.class)
                .check(CLASSES);
    }
}
