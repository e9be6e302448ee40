package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeOptions;

/// Gives a test class a real browser for the console, and a console process that its tests share. Pictures of the
/// pages are in `target/screenshots`.
final class ConsoleBrowser implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    static final Duration WAIT_MAX = Duration.ofSeconds(60);
    static final Path PICTURES = Path.of("target", "screenshots");
    static final String HOSTILE = "<img src=x onerror=document.title='hacked'>";

    @SuppressWarnings("NullAway.Init") // before all tests
    private static ChromeDriver browser;

    private static @Nullable ConsoleProcess console;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        var chromium = Programs.find("chromium");
        var driver = Programs.find("chromedriver");
        assertTrue(
                Files.exists(Programs.home().resolve("console/target/pages/index.html")),
                "the console was built without its pages");
        System.setProperty("webdriver.chrome.driver", driver.toString());
        var options = new ChromeOptions().setBinary(chromium.toString());
        options.addArguments("--headless=new", "--disable-gpu", "--disable-background-networking");
        options.addArguments("--disable-component-update", "--disable-sync", "--no-first-run");
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox");
        }
        browser = new ChromeDriver(options);
        Files.createDirectories(PICTURES);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        stopConsole();
        if (browser != null) {
            browser.quit();
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        browser.manage().deleteAllCookies();
        browser.get("about:blank");
    }

    static ChromeDriver browser() {
        return browser;
    }

    static void stopConsole() {
        if (console != null) {
            console.close();
            console = null;
        }
    }

    /// Opens the first page. Starts a console, unless one runs already for this cluster with these options.
    static void open(ClusterUnderTest cluster, String... options) throws IOException {
        var process = console;
        if (process == null || !process.wasStartedWith(cluster, options)) {
            stopConsole();
            process = new ConsoleProcess(cluster, options);
            console = process;
        }
        browser.get(process.url());
    }

    /// Like [#open(ClusterUnderTest, String...)], with a console that has seen no failover yet.
    static void openWithoutHistory(ClusterUnderTest cluster) throws IOException {
        stopConsole();
        open(cluster);
    }

    static void awaitText(String text) {
        Await.until("the page shows '" + text + "'", WAIT_MAX, () -> page().contains(text));
    }

    static String page() {
        return browser.findElement(By.tagName("body")).getText();
    }

    /// The control with this text or name. Waits until it can be used.
    static WebElement control(String text) {
        return find("//*[self::button or self::a][normalize-space()=\"%s\"]".formatted(text));
    }

    /// The first element that matches an XPath. Waits until it can be used.
    static WebElement find(String path) {
        Await.until(
                "the page has " + path,
                WAIT_MAX,
                () -> browser.findElement(By.xpath(path)).isEnabled());
        return browser.findElement(By.xpath(path));
    }

    /// Replaces the text of the field with this name.
    static void type(String name, String text) {
        find("//*[self::input or self::textarea][@name='%s']".formatted(name))
                .sendKeys(Keys.chord(Keys.CONTROL, "a"), text);
    }

    /// Selects the option whose text begins like this.
    static void choose(String option) {
        find("//option[starts-with(normalize-space(), '%s')]".formatted(option)).click();
    }

    /// Presses a button of the open dialog, and waits until the dialog is gone.
    static void confirm(String action) {
        find("//dialog//button[.='%s']".formatted(action)).sendKeys(Keys.ENTER);
        Await.until(
                "the dialog is closed",
                WAIT_MAX,
                () -> browser.findElements(By.tagName("dialog")).isEmpty());
    }

    /// Returns when the page shows the result.
    static void search(String pattern) {
        var field = find("//input[@type='search']");
        // The page does not notice clear(), and would restore the former text with its next update.
        field.sendKeys(Keys.chord(Keys.CONTROL, "a"), pattern, Keys.ENTER);
        var button = browser.findElement(By.cssSelector("form.toolbar button"));
        Await.until("the search is over", WAIT_MAX, () -> "false".equals(button.getDomAttribute("aria-busy")));
    }

    static void set(ClusterUnderTest cluster, String key, String value) throws IOException {
        for (var master : cluster.masters()) {
            if ("OK".equals(Wire.ask(master, "SET", key, value))) {
                return;
            }
        }
        throw new AssertionError("no master took " + key);
    }

    static void logIn(String user, String password) {
        awaitText("Log in with a user of the cluster");
        var name = browser.findElement(By.name("user"));
        name.clear();
        name.sendKeys(user);
        browser.findElement(By.name("password")).sendKeys(password, Keys.ENTER);
    }

    /// Takes pictures for a small laptop and a large screen, in light and dark, and checks contrasts, labels and roles.
    /// Also checks that no [#HOSTILE] text has become an element.
    static void takePictures(String name) throws IOException {
        assertEquals(List.of(), browser.findElements(By.cssSelector("img[src=x], main script")));
        for (var theme : List.of("light", "dark")) {
            browser.executeCdpCommand(
                    "Emulation.setEmulatedMedia",
                    Map.of(
                            "features",
                            List.of(
                                    Map.of("name", "prefers-color-scheme", "value", theme),
                                    Map.of("name", "prefers-reduced-motion", "value", "reduce"))));
            assertEquals(
                    List.of(),
                    accessibilityViolations(),
                    () -> "with the rules of axe-core, on " + name + " in " + theme);
            for (int width : new int[] {1280, 1920}) {
                browser.manage().window().setSize(new Dimension(width, width * 5 / 8));
                Files.write(
                        PICTURES.resolve("%s-%s-%d.png".formatted(name, theme, width)),
                        browser.getScreenshotAs(OutputType.BYTES));
            }
        }
    }

    /// The accessibility violations that axe-core finds on the page.
    private static @Nullable Object accessibilityViolations() throws IOException {
        browser.executeScript(Files.readString(Programs.home().resolve("console/node_modules/axe-core/axe.min.js")));
        return browser.executeAsyncScript("""
                const done = arguments[0];
                const result = await axe.run();
                done(result.violations.map(each => each.id + ": " + each.nodes.map(node => node.html).join(", ")));
                """);
    }
}
