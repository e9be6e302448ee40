package io.redpoll.sentinel;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.redpoll.node.cluster.EmbeddedSentinel;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.Admission;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/// Which packages of a node a sentinel may use.
class PackageDependenciesTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.redpoll.sentinel");

    /// A sentinel uses the node's packages for RESP and for admitting commands, but has no data. A node can run a
    /// sentinel.
    @Test
    void aSentinelUsesOnlyPackagesThatServeClients() {
        noClasses()
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                                "io.redpoll.node",
                                "io.redpoll.node.memory..",
                                "io.redpoll.node.store..",
                                "io.redpoll.node.journal..",
                                "io.redpoll.node.family..",
                                "io.redpoll.node.cluster..",
                                "io.redpoll.node.dispatch..",
                                "io.redpoll.node.persistence..",
                                "io.redpoll.node.scripting..",
                                "io.redpoll.node.replication..")
                        .and(not(belongToAnyOf(Admission.class, ServingState.class, EmbeddedSentinel.class))))
                .check(CLASSES);
    }

    @Test
    void onlyThePackageRaftUsesRatis() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.redpoll.sentinel.raft")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.apache.ratis..")
                .check(CLASSES);
    }

    @Test
    void replicatedStateDoesNotDependOnNetworkCode() {
        noClasses()
                .that()
                .resideInAPackage("io.redpoll.sentinel.state")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.grpc..", "io.netty..", "org.apache.ratis..", "java.net..")
                .check(CLASSES);
    }

    /// Their classes get a `MonotonicClock`, so that a test can control the time.
    @Test
    void healthAndFailoverDoNotReadTheSystemClock() {
        noClasses()
                .that()
                .resideInAnyPackage("io.redpoll.sentinel.health", "io.redpoll.sentinel.failover")
                .should()
                .accessTargetWhere(target(nameMatching("nanoTime|currentTimeMillis|parkNanos|parkUntil")))
                .check(CLASSES);
    }

    /// The JDK needs quadratic time for a long word with a Greek sigma.
    @Test
    void onlyAsciiLettersChangeTheirCase() {
        noClasses()
                .should()
                .callMethod(String.class, "toLowerCase", Locale.class)
                .orShould()
                .callMethod(String.class, "toUpperCase", Locale.class)
                .check(CLASSES);
    }
}
