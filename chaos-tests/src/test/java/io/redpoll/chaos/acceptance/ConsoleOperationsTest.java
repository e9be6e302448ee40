package io.redpoll.chaos.acceptance;

import static io.redpoll.chaos.acceptance.ConsoleBrowser.HOSTILE;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.WAIT_MAX;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.awaitText;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.browser;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.choose;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.confirm;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.control;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.find;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.logIn;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.open;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.set;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.takePictures;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.type;
import static io.redpoll.testing.Need.BROWSER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;

/// The operations of the console, and the pages that need a cluster without the keys of other tests.
@ExtendWith(ConsoleBrowser.class)
@Needs(BROWSER)
@Rotates
class ConsoleOperationsTest {
    @SuppressWarnings("NullAway.Init") // before all tests
    private static LocalProcesses cluster;

    @SuppressWarnings("NullAway.Init") // before all tests
    private static ClusterServer first;

    @BeforeAll
    static void startCluster() throws IOException {
        cluster = new LocalProcesses("console", 1, "--cluster-slot-stats-enabled", "yes");
        cluster.tolerateStalls();
        cluster.start();
        first = cluster.masters().getFirst();
    }

    @AfterAll
    static void stopCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private static void showPlan(String operation) {
        find("//form[@aria-label='%s']/button".formatted(operation)).sendKeys(Keys.ENTER);
    }

    private static void runOperation(String operation, String plan, String result) {
        showPlan(operation);
        awaitText(plan);
        confirm("Start");
        awaitText(operation + ": done");
        awaitText(result);
    }

    @Test
    void aClusterGrowsAndShrinksAsPlanned(@TempDir Path backups) throws IOException {
        open(cluster, "--backup-dir", backups.toString());
        var added = cluster.startNewNode();
        set(cluster, "kept", "value");
        control("Operations").click();

        type("node", "elsewhere.invalid:7000");
        showPlan("Add a node");
        awaitText("start the console with --new-hosts elsewhere.invalid");
        type("node", added.address());
        runOperation("Add a node", "becomes the master of a new shard", "is the master of shard-2");

        showPlan("Rebalance");
        awaitText("8192");
        takePictures("plan");
        confirm("Cancel");
        assertEquals(first, cluster.masterOf(0));
        assertEquals(first, cluster.masterOf(16383));
        runOperation("Rebalance", "8192", "[OK] 8,192 slots");
        takePictures("operations");

        runOperation("Back up", "to a new directory in " + backups, "keys of 2 shards are in " + backups);
        try (var made = Files.list(backups)) {
            assertEquals(1, made.count());
        }

        choose(added.address());
        runOperation("Remove a node", "leaves the cluster and deletes its data", "has left the cluster");
        Await.until("the key is on the first node", WAIT_MAX, () -> "value".equals(Wire.ask(first, "GET", "kept")));
    }

    /// The operations use the cluster secret, so the nodes would not refuse them.
    @Test
    void operationsNeedThePermissionsOfTheirCommands() throws IOException {
        var rules = "ACL SETUSER deputy on >secret ~* +@all -cluster|forget -sync";
        assertEquals("OK", Wire.ask(first, rules.split(" ", -1)));
        open(cluster, "--sentinels", cluster.sentinels().getFirst().address());
        control("Operations").click();
        showPlan("Back up");
        awaitText("start the console with --backup-dir");

        control("Log out").click();
        logIn("deputy", "secret");
        showPlan("Back up");
        awaitText("no permissions to run the 'sync' command");
        choose(first.address());
        showPlan("Remove a node");
        awaitText("no permissions to run the 'cluster|forget' command");
    }

    @Test
    void expiringKeysAndBusySlotsAreFound() throws IOException {
        try (var wire = new Wire(first)) {
            assertEquals("OK", wire.ask("SET", "later", "x".repeat(1_000_000), "EX", "7200"));
            assertEquals("OK", wire.ask("SET", HOSTILE, "1", "EX", "3600"));
            assertEquals("OK", wire.ask("SET", "forever", "1"));
            assertEquals(1L, wire.ask("WAIT", "1", "0")); // the console examines the replica
        }
        open(cluster, "--sentinels", cluster.sentinels().getFirst().address());
        awaitText("The cluster is healthy");
        control("Top keys").click();
        control("Find expiring keys").click();
        Await.until(
                "the keys are in the order of their expiry",
                WAIT_MAX,
                () -> browser().findElements(By.cssSelector("td a")).stream()
                        .map(WebElement::getText)
                        .toList()
                        .equals(List.of(HOSTILE, "later")));
        choose("Bytes in");
        find("//tbody/tr[1][td[1]='%s']".formatted(Wire.ask(first, "CLUSTER", "KEYSLOT", "later")));
        takePictures("expiring");
    }
}
