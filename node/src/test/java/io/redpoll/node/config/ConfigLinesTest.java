package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigLinesTest {
    @TempDir
    Path directory;

    @Test
    void commandLineDirectivesFollowThoseOfTheFile() throws Exception {
        var file = write("redis.conf", "# comment\n\nport 7000\r\n  Save 900 1\n");
        var lines = ConfigSources.read(List.of(file, "--port", "7001", "--save", "60", "2"));
        assertEquals(
                List.of(
                        List.of("port", "7000"),
                        List.of("Save", "900", "1"),
                        List.of("port", "7001"),
                        List.of("save", "60", "2")),
                lines.lines().stream().map(ConfigLines.Line::words).toList());
        assertEquals(Path.of(file), lines.mainFile());
        assertEquals("save", lines.lines().get(1).directiveName());
    }

    @Test
    void valueMayBeginWithHyphensAndSaveNeedsNoValue() throws Exception {
        var lines = ConfigSources.read(List.of("--requirepass", "--secret", "--save", "--port 7001", "--save"));
        assertEquals(
                List.of(
                        List.of("requirepass", "--secret"),
                        List.of("save", ""),
                        List.of("port", "7001"),
                        List.of("save", "")),
                lines.lines().stream().map(ConfigLines.Line::words).toList());
        assertNull(lines.mainFile());
    }

    @Test
    void includedFileIsInsertedAtItsIncludeLine() throws Exception {
        write("b.inc", "timeout 2");
        write("a.inc", "timeout 1");
        var file = write("redis.conf", "port 1\ninclude " + directory + "/*.inc\nport 2\n");
        assertEquals(
                List.of("port 1", "timeout 1", "timeout 2", "port 2"),
                ConfigSources.read(List.of(file)).lines().stream()
                        .map(ConfigLines.Line::text)
                        .toList());
    }

    @Test
    void theCommandLineCanIncludeAFile() throws Exception {
        var file = write("a.inc", "timeout 1");
        assertEquals(
                List.of(List.of("port", "1"), List.of("timeout", "1"), List.of("port", "2")),
                ConfigSources.read(List.of("--port", "1", "--include", file, "--port", "2")).lines().stream()
                        .map(ConfigLines.Line::words)
                        .toList());
    }

    @Test
    void includePatternMayMatchNoFile() throws Exception {
        var file = write("redis.conf", "include " + directory + "/*.none\ninclude /not/there/*.conf\nport 2\n");
        assertEquals(
                List.of("port 2"),
                ConfigSources.read(List.of(file)).lines().stream()
                        .map(ConfigLines.Line::text)
                        .toList());
    }

    @Test
    void aHyphenStandsForTheStandardInput() throws Exception {
        var file = write("redis.conf", "port 1");
        for (var words : List.of(List.of("-", "--port", "3"), List.of(file, "--port", "3", "-"))) {
            assertTrue(ConfigLines.readsStdin(words));
            var lines = ConfigSources.read(words, "port 2\n", Map.of()).lines();
            assertEquals("port 2", lines.get(lines.size() - 2).text());
            assertEquals(List.of("port", "3"), lines.getLast().words());
        }
    }

    @Test
    void aFileThatIncludesItselfIsRefused() throws Exception {
        var file = write("redis.conf", "include " + directory + "/redis.conf\n");
        assertThrows(ConfigFileException.class, () -> ConfigSources.read(List.of(file)));
    }

    @Test
    void errorNamesTheMissingFile() {
        var error = assertThrows(ConfigFileException.class, () -> ConfigSources.read(List.of("/not/there.conf")));
        assertEquals(
                "Fatal error, can't open config file '/not/there.conf': No such file or directory", error.fullReport());
    }

    @Test
    void anOpenQuoteIsReportedWithItsLine() throws Exception {
        var file = write("redis.conf", "port 1\n\nrequirepass \"open\n");
        var error = assertThrows(ConfigFileException.class, () -> ConfigSources.read(List.of(file)));
        assertEquals("""

                *** FATAL CONFIG FILE ERROR (Redpoll) ***
                Reading the configuration file %s, at line 3
                >>> 'requirepass "open'
                Unbalanced quotes in configuration line
                """.formatted(file), error.fullReport());
    }

    @Test
    void aWordWithoutDirectiveIsReported() {
        var error = assertThrows(ConfigFileException.class, () -> ConfigSources.read(List.of("-x")));
        assertTrue(error.fullReport().contains("Reading the command line\n>>> '-x'\n"), error.fullReport());
    }

    private String write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text).toString();
    }
}
