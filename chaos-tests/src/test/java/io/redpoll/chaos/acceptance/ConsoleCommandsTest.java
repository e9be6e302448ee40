package io.redpoll.chaos.acceptance;

import static io.redpoll.chaos.acceptance.ConsoleBrowser.HOSTILE;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.WAIT_MAX;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.awaitText;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.browser;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.choose;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.confirm;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.control;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.find;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.open;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.page;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.search;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.takePictures;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.type;
import static io.redpoll.testing.Need.BROWSER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;

/// The pages of the console that send and show commands, and change elements.
@ExtendWith({ConsoleBrowser.class, SharedCluster.class})
@Needs(BROWSER)
@Rotates
class ConsoleCommandsTest {
    /// Sends a command to the master of its key, which is the second word.
    private static String ask(ClusterUnderTest cluster, String... words) throws IOException {
        var slot = Wire.ask(cluster.nodes().getFirst(), "CLUSTER", "KEYSLOT", words[1]);
        return String.valueOf(Wire.ask(cluster.masterOf(Integer.parseInt(String.valueOf(slot))), words));
    }

    private static void run(String line, String reply) {
        type("command", line + Keys.ENTER);
        Await.until("the reply to " + line + " contains " + reply, WAIT_MAX, () -> {
            var last = browser()
                    .findElement(By.cssSelector(".exchanges > div:last-child"))
                    .getText();
            return last.contains(line) && last.contains(reply);
        });
    }

    private static void awaitLine(String line) {
        Await.until(
                "the line is " + line,
                WAIT_MAX,
                () -> line.equals(find("//input").getDomProperty("value")));
    }

    @Test
    void commandsAreCompletedRoutedAndConfirmed(ClusterUnderTest cluster) throws IOException {
        open(cluster);
        awaitText("The cluster is healthy");
        control("Command line").click();
        type("command", "getra");
        control("GETRANGE");
        find("//input").sendKeys(Keys.TAB);
        awaitLine("GETRANGE ");
        awaitText("GETRANGE key start end");

        for (var tag : List.of("{a}", "{b}", "{c}")) { // one for each master
            run("SET typed%s \"%s\"".formatted(tag, HOSTILE), "OK");
            assertEquals(HOSTILE, ask(cluster, "GET", "typed" + tag));
        }
        run("GET typed{a}", HOSTILE);
        run("ECHO \"\\xff\\x00\"", "\n\"\\xff\\x00\"");
        find("//input").sendKeys(Keys.ARROW_UP, Keys.ARROW_UP);
        awaitLine("GET typed{a}");

        type("command", "flushall" + Keys.ENTER);
        awaitText("This command can delete data");
        confirm("Cancel");
        type("command", "KEYS typed{?}" + Keys.ENTER);
        confirm("Run");
        awaitText("1) \"typed{");

        run("MULTI", "each command has its own connection");
        run("SUBSCRIBE news", "shows only one reply");
        run("BLPOP typed:queue 0", "no reply from");

        var replica = cluster.replicasOf(cluster.masters().getFirst()).getFirst();
        choose(replica.address());
        run("ROLE", "1) \"slave\"");
        type("command", "set a b ");
        takePictures("command");

        choose("the master of the key");
        ask(cluster, "SET", "typed:long", "x".repeat(100_000));
        run("GET typed:long", "Only its beginning is shown");
    }

    @Test
    void theMonitorShowsASampleOfTheCommands(ClusterUnderTest cluster) throws IOException {
        open(cluster);
        awaitText("The cluster is healthy");
        control("Monitor").click();
        choose("1 minute");
        control("Watch commands").click();
        Await.until("the page shows a sample", WAIT_MAX, () -> {
            Wire.ask(
                    cluster.masters().getFirst(),
                    "EVAL",
                    "for i = 1, 500 do redis.call('echo', ARGV[1]) end",
                    "0",
                    HOSTILE);
            return page().contains(HOSTILE) && page().contains("this is a sample");
        });
        takePictures("monitor");
        control("Clients and logs").click();
        Await.until(
                "the node is no longer monitored",
                WAIT_MAX,
                () -> !String.valueOf(Wire.ask(cluster.masters().getFirst(), "CLIENT", "LIST"))
                        .contains("cmd=monitor"));
    }

    private static void show(String key) {
        search(key);
        control(key).click();
        find("//h2[.='%s']".formatted(key));
    }

    /// Presses a button in the last row that has this cell.
    private static void press(String cell, String button) {
        find("(//tr[td[.='%s']]//button[.='%s'])[last()]".formatted(cell, button))
                .click();
    }

    private static void awaitReply(ClusterUnderTest cluster, String reply, String... words) {
        Await.until(List.of(words) + " returns " + reply, WAIT_MAX, () -> reply.equals(ask(cluster, words)));
    }

    @Test
    void elementsAreChangedAfterConfirmation(ClusterUnderTest cluster) throws IOException {
        ask(cluster, "HSET", "edit:hash", "a\0", "1", "b", "2", HOSTILE, HOSTILE);
        ask(cluster, "RPUSH", "edit:list", "x", "y", "x");
        ask(cluster, "SADD", "edit:set", "old");
        ask(cluster, "ZADD", "edit:zset", "1.5", "member");
        open(cluster);
        awaitText("The cluster is healthy");
        control("Data").click();

        show("edit:hash");
        press("1", "Edit");
        type("Value", "\"\\xc3\\xa4\\x00\"");
        find("//dialog//input[@type='checkbox']").click();
        takePictures("element");
        confirm("Save");
        awaitText("\"\\xc3\\xa4\\x00\"");
        assertEquals("ä\0", ask(cluster, "HGET", "edit:hash", "a\0"));
        press("2", "Edit");
        type("Value", "mine");
        ask(cluster, "HSET", "edit:hash", "b", "theirs");
        confirm("Save");
        awaitText("the value was changed meanwhile");
        assertEquals("theirs", ask(cluster, "HGET", "edit:hash", "b"));

        show("edit:list");
        press("x", "Delete");
        confirm("Delete");
        awaitReply(cluster, "[x, y]", "LRANGE", "edit:list", "0", "-1");

        show("edit:set");
        press("old", "Edit");
        type("Member", "new");
        confirm("Save");
        awaitReply(cluster, "[new]", "SMEMBERS", "edit:set");

        show("edit:zset");
        press("member", "Edit");
        type("Score", "3");
        confirm("Save");
        find("//td[.='3']");
        control("Add an element").click();
        type("Member", "first");
        type("Score", "2");
        confirm("Add");
        awaitReply(cluster, "[first, 2, member, 3]", "ZRANGE", "edit:zset", "0", "-1", "WITHSCORES");

        ask(cluster, "XADD", "edit:stream", "1-1", "job", HOSTILE);
        var slot = String.valueOf(Wire.ask(cluster.nodes().getFirst(), "CLUSTER", "KEYSLOT", "edit:stream"));
        try (var wire = new Wire(cluster.masterOf(Integer.parseInt(slot)))) {
            wire.ask("XGROUP", "CREATE", "edit:stream", "group" + HOSTILE, "0");
            wire.ask("XREADGROUP", "GROUP", "group" + HOSTILE, "worker" + HOSTILE, "STREAMS", "edit:stream", ">");
        }
        show("edit:stream");
        awaitText("Oldest pending entries");
        awaitText("worker" + HOSTILE);
        takePictures("stream");
    }
}
