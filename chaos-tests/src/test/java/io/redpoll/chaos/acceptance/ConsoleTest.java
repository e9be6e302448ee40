package io.redpoll.chaos.acceptance;

import static io.redpoll.chaos.acceptance.ConsoleBrowser.HOSTILE;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.PICTURES;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.WAIT_MAX;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.awaitText;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.browser;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.control;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.logIn;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.open;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.openWithoutHistory;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.page;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.search;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.set;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.stopConsole;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.takePictures;
import static io.redpoll.chaos.acceptance.ConsoleBrowser.type;
import static io.redpoll.testing.Need.BROWSER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import redis.clients.jedis.util.JedisClusterCRC16;

/// The console in a real browser, with a real cluster.
@ExtendWith({ConsoleBrowser.class, SharedCluster.class})
@Needs(BROWSER)
class ConsoleTest {
    private static final String READ_ONLY = "the console was started with --read-only";

    /// Reads a key often enough that the search for hot keys, which samples one in ten commands, finds it.
    private static void read(ClusterUnderTest cluster, String key) throws IOException {
        for (var master : cluster.masters()) {
            try (var wire = new Wire(master)) {
                for (int i = 0; i < 50; i++) {
                    wire.ask("GET", key);
                }
            }
        }
    }

    @Test
    void everyPageShowsTheCluster(ClusterUnderTest cluster) throws IOException {
        set(cluster, "archive", "x".repeat(100_000));
        open(cluster);
        awaitText("The cluster is healthy");
        awaitText(cluster.masters().getFirst().address());
        takePictures("overview");
        var downloaded = browser().executeScript("""
                return performance.getEntries()
                        .filter(file => file.name.startsWith("http") && !file.name.includes("/api/"))
                        .reduce((sum, file) => sum + file.encodedBodySize, 0)""");
        assertTrue(downloaded instanceof Long bytes && bytes > 0 && bytes <= 300_000, downloaded + " bytes");

        control("Activity").click();
        awaitText("Commands that take most time");
        awaitText("INFO");
        takePictures("activity");

        control("Top keys").sendKeys(Keys.ENTER);
        control("Find large keys").sendKeys(Keys.ENTER);
        awaitText("archive");
        control("Find hot keys").click();
        Await.until("the page shows a hot key", WAIT_MAX, () -> {
            read(cluster, "archive");
            return page().contains("By network bytes");
        });
        takePictures("keys");
        control("Overview").click();
        awaitText("The cluster is healthy");
        control("Top keys").click();
        awaitText("By network bytes");

        var master = cluster.masters().getFirst();
        try (var subscriber = new Wire(master)) {
            subscriber.ask("SUBSCRIBE", "news" + HOSTILE);
            Wire.ask(master, "AUTH", "intruder" + HOSTILE, "guess");
            control("Clients and logs").click();
            awaitText("Slow commands");
            awaitText("Last command");
            awaitText("news" + HOSTILE);
            awaitText("intruder" + HOSTILE);
        }
        takePictures("clients");
    }

    @Test
    void namesAndValuesAreNotRenderedAsHtml(ClusterUnderTest cluster) throws IOException {
        set(cluster, HOSTILE, HOSTILE + "</textarea><script>document.title='hacked'</script>");
        set(cluster, "<b>\"'&lt;\0", "binary");
        open(cluster);
        awaitText("The cluster is healthy");
        control("Data").click();
        awaitText("Keys that begin with");
        search("<b>");
        awaitText("\"<b>\\\"'&lt;\\x00\"");
        search("<img");
        control(HOSTILE).click();
        awaitText("bytes, expires never");
        takePictures("data");

        assertEquals("Data – Redpoll", browser().getTitle());
    }

    @Test
    void valueIsChangedAfterConfirmation(ClusterUnderTest cluster) throws IOException {
        set(cluster, "greeting", "hello");
        open(cluster);
        awaitText("The cluster is healthy");
        control("Data").click();
        awaitText("Keys that begin with");
        search("greeting");
        control("greeting").click();
        Await.until("the value is there", WAIT_MAX, () -> "hello".equals(text().getDomProperty("value")));
        text().sendKeys(" world");
        control("Save").click();
        browser().findElement(By.xpath("//dialog//button[.='Save']")).click();
        Await.until(
                "the new value is stored",
                WAIT_MAX,
                () -> cluster.masters().stream()
                        .anyMatch(master -> value(master).equals("hello world")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"HSET", "SADD", "ZADD"})
    @Rotates
    void aKeyAndItsElementAreFoundByTheirNames(String command, ClusterUnderTest cluster) throws IOException {
        var key = "catalog:" + command;
        set(cluster, key + ":copy", "other");
        try (var wire = new Wire(cluster.masterOf(JedisClusterCRC16.getSlot(key)))) {
            for (int i = 1000; i < 2000; i++) {
                assertEquals(
                        1L,
                        switch (command) {
                            case "HSET" -> wire.ask(command, key, "item" + i, "value");
                            case "SADD" -> wire.ask(command, key, "item" + i);
                            default -> wire.ask(command, key, "1", "item" + i);
                        });
            }
        }
        open(cluster);
        awaitText("The cluster is healthy");
        control("Data").click();
        awaitText("Keys that begin with");
        search(key);
        assertFalse(page().contains(key + ":copy"), "the key with the exact name needs no scan");
        control("Search for more keys").click();
        awaitText(key + ":copy");
        assertEquals(2, browser().findElements(By.cssSelector("button.key")).size());

        control(key).click();
        awaitText("More elements");
        type("element", "item1999" + Keys.ENTER);
        Await.until("only one element is shown", WAIT_MAX, () -> !page().contains("More elements"));
        assertEquals(
                List.of("item1999"),
                Pattern.compile("item\\d+")
                        .matcher(page())
                        .results()
                        .map(MatchResult::group)
                        .toList());
    }

    private static WebElement text() {
        return browser().findElement(By.tagName("textarea"));
    }

    private static String value(ClusterServer master) {
        try {
            return String.valueOf(Wire.ask(master, "GET", "greeting"));
        } catch (IOException e) {
            return "";
        }
    }

    @Test
    void aWrongPasswordIsRefused(ClusterUnderTest cluster) throws IOException {
        open(cluster);
        control("Log out").click();
        logIn("nobody", "wrong");
        awaitText("does not accept this name and password");
        takePictures("login");
    }

    @Test
    @Rotates
    void eachUserKeepsTheirOwnPermissions(ClusterUnderTest cluster) throws IOException {
        var rules = "ACL SETUSER reader on >secret ~* +@read +ping +info +cluster|slots +cluster|nodes";
        assertEquals("OK", Wire.ask(cluster.masters().getFirst(), rules.split(" ", -1)));
        open(cluster);
        control("Log out").click();
        logIn("reader", "secret");
        awaitText("The cluster is healthy");
        control("Clients and logs").click();
        awaitText("no permissions to run the 'client|list' command");
        awaitText("no permissions to run the 'pubsub|channels' command");
        awaitText("no permissions to run the 'acl|log' command");
        control("Monitor").click();
        control("Watch commands").click();
        awaitText("no permissions to run the 'monitor' command");
        control("Command line").click();
        type("command", "EXISTS nothing-like-this" + Keys.ENTER);
        awaitText("(integer) 0");
        type("command", "SET nothing-like-this 1" + Keys.ENTER);
        awaitText("no permissions to run the 'set' command");
        control("Operations").click();
        control("Show plan").click();
        awaitText("no permissions to run the 'acl|dryrun' command");

        assertEquals(1L, Wire.ask(cluster.masters().getFirst(), "ACL", "DELUSER", "reader"));
        awaitText("Log in with a user of the cluster");
    }

    @Test
    void readOnlyConsoleOffersNoChanges(ClusterUnderTest cluster) throws IOException {
        open(cluster, "--read-only");
        awaitText("The cluster is healthy");
        awaitText("read-only");
        assertFalse(page().contains("Make master"), page());
        control("Operations").click();
        awaitText("cannot change the cluster");
        for (var change : List.of("failover", "change-key", "plan", "operate")) {
            assertEquals(READ_ONLY, post(change, Map.of()), change);
        }
        for (var line : List.of(
                "set a b",
                "FLUSHALL",
                "CONFIG SET maxmemory 1",
                "Slowlog \"res\\x65t\"",
                "ACL LOG RESET",
                "PUBLISH a b",
                "FUNCTION FLUSH",
                "EVAL 'return 1' 0",
                "EVAL_RO 'return 1' 0")) {
            assertEquals(READ_ONLY, post("command", Map.of("line", line, "confirmed", true)), line);
        }
        assertEquals("(nil)", post("command", Map.of("line", "GET nothing-like-this")));
        assertEquals("(empty array)", post("command", Map.of("line", "CONFIG GET nothing-like-this")));
        for (var line : List.of("CONFIG GET RequirePass", "CONFIG GET user", "CONFIG GET port require*")) {
            assertEquals(
                    "with --read-only, CONFIG GET shows no passwords and accepts no patterns",
                    post("command", Map.of("line", line)),
                    line);
        }
    }

    /// Sends a request as the page would. Returns its error or its reply.
    private static @Nullable Object post(String name, Map<String, Object> body) {
        return browser().executeAsyncScript("""
                const [name, body, done] = arguments;
                const session = await (await fetch("api/session")).json();
                const request = { method: "POST", headers: { "X-Token": session.token }, body: JSON.stringify(body) };
                const answer = await (await fetch("api/" + name, request)).json();
                done(answer.error ?? answer.reply);
                """, name, body);
    }

    /// A process that is stopped keeps its connections, as a machine without power does.
    @Test
    @Rotates
    void unresponsiveNodeDoesNotDelayPages(LocalProcesses cluster) throws Exception {
        openWithoutHistory(cluster);
        awaitText("The cluster is healthy");
        var master = cluster.masters().getFirst();
        cluster.pause(master);
        try {
            awaitText("Node " + master.address() + " does not answer");
            awaitText("Master before");
            control("Clients and logs").click();
            awaitText("Last command");
            awaitText("Incomplete, because these nodes do not answer: " + master.address());
            control("Data").click();
            awaitText("Keys that begin with");
            awaitText("Incomplete, because these nodes do not answer: " + master.address());
        } finally {
            cluster.resume(master);
        }
        control("Overview").click();
        awaitText("The cluster is healthy");
    }

    @Test
    void crossSiteRequestsAreRefused(ClusterUnderTest cluster) throws Exception {
        open(cluster);
        awaitText("The cluster is healthy");
        var url = URI.create(browser().getCurrentUrl()).resolve("/api/session");
        try (var client = HttpClient.newHttpClient()) {
            for (var header : Map.of("Origin", "http://localhost:1", "Sec-Fetch-Site", "same-site")
                    .entrySet()) {
                var request = HttpRequest.newBuilder(url)
                        .header(header.getKey(), header.getValue())
                        .build();
                var reply = client.send(request, HttpResponse.BodyHandlers.ofString());
                assertEquals(403, reply.statusCode(), header.getKey());
            }
        }
    }

    @Test
    @Rotates
    void aFailoverIsSeenLive(ClusterUnderTest cluster) throws Exception {
        openWithoutHistory(cluster);
        awaitText("The cluster is healthy");
        var master = cluster.masters().getFirst();
        cluster.kill(master);
        awaitText("Node " + master.address() + " does not answer");
        awaitText("Master before");
        takePictures("failover");
        cluster.restart(master);
        awaitText("The cluster is healthy");

        control("Log out").click();
        logIn("default", "");
        awaitText("The cluster is healthy");
        assertTrue(page().contains("Master before"), page());
    }

    @Test
    void staleStateIsNotShownAsHealthy(ClusterUnderTest cluster) throws IOException {
        open(cluster);
        awaitText("The cluster is healthy");
        stopConsole();
        awaitText("No news since");
        assertFalse(page().contains("healthy"), page());
        takePictures("stale");
    }

    @Test
    void wholeMenuFitsOnAPhoneScreen(ClusterUnderTest cluster) throws IOException {
        open(cluster);
        awaitText("The cluster is healthy");
        browser()
                .executeCdpCommand(
                        "Emulation.setDeviceMetricsOverride",
                        Map.of("width", 390, "height", 844, "deviceScaleFactor", 1, "mobile", false));
        try {
            Files.write(PICTURES.resolve("phone.png"), browser().getScreenshotAs(OutputType.BYTES));
            assertEquals(
                    0L,
                    browser()
                            .executeScript(
                                    "const page = document.documentElement; return page.scrollWidth - page.clientWidth"));
        } finally {
            browser().executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
        }
    }
}
