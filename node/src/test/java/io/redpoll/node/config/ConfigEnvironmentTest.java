package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigEnvironmentTest {
    @TempDir
    Path directory;

    @Test
    void environmentOverridesTheFileButNotTheCommandLine() throws Exception {
        var file = write("redis.conf", "timeout 1\nmaxclients 1\ntcp-keepalive 1\n")
                .toString();
        var config = NodeDirectives.read(
                List.of(file, "--maxclients", "3"),
                "",
                Map.of("REDPOLL_CONF_TIMEOUT", "2", "REDPOLL_CONF_MAXCLIENTS", "2", "HOME", "/root"));
        assertEquals(2, config.get(ServerConfig.TIMEOUT));
        assertEquals(3, config.get(ServerConfig.MAXCLIENTS));
        assertEquals(1, config.get(ServerConfig.TCP_KEEPALIVE));
    }

    @Test
    void configFileCanEnableProtectedModeInTheDockerImage() throws Exception {
        var image = Map.of("REDPOLL_DEFAULT_PROTECTED_MODE", "no");
        assertEquals("no", read(image).valueAsText("protected-mode"));
        var file = write("redis.conf", "protected-mode yes\n").toString();
        assertEquals("yes", NodeDirectives.read(List.of(file), "", image).valueAsText("protected-mode"));
    }

    @Test
    void savePointsFromTheEnvironmentReplaceThoseOfTheFile() throws Exception {
        var file = write("redis.conf", "save 900 1\nsave 300 10\n").toString();
        var config = NodeDirectives.read(List.of(file), "", Map.of("REDPOLL_CONF_SAVE", "60 1\n30 2"));
        assertEquals("60 1 30 2", config.valueAsText("save"));
    }

    @Test
    void environmentVariableCanIncludeAConfigFile() throws Exception {
        var file = write("more.conf", "timeout 5\n").toString();
        assertEquals(5, read(Map.of("REDPOLL_CONF_INCLUDE", file)).get(ServerConfig.TIMEOUT));
    }

    @Test
    void variableMayHoldSeveralArgumentsAndLines() throws Exception {
        var config = read(Map.of("REDPOLL_CONF_SAVE", "900 1 60 5", "REDPOLL_CONF_USER", """
                alice on >one ~*
                bob on >two ~*
                """));
        assertEquals("900 1 60 5", config.valueAsText("save"));
        assertEquals(2, AclConfig.of(config).userRuleLines().size());
    }

    @Test
    void emptyValueIsNotTreatedAsUnset() throws Exception {
        assertEquals("", read(Map.of("REDPOLL_CONF_SAVE", "")).valueAsText("save"));
    }

    @Test
    void variableValueCanBeReadFromAFile() throws Exception {
        var file = write("password", "it's \"mine\" #1\n").toString();
        for (var variable : List.of("REDIS_PASSWORD", "VALKEY_PASSWORD", "REDPOLL_CONF_REQUIREPASS")) {
            assertEquals("it's \"mine\" #1", password(Map.of(variable + "_FILE", file)));
            assertEquals("secret", password(Map.of(variable, "secret")));
            assertWrong(Map.of(variable + "_FILE", file, variable, "secret"), "they differ");
            assertWrong(Map.of(variable + "_FILE", "/not/there"), variable + "_FILE\n>>> '/not/there'\nNo such file");
        }
    }

    @Test
    void emptyPasswordVariableKeepsThePasswordOfTheFile() throws Exception {
        var file = write("redis.conf", "requirepass secret\n").toString();
        var config = NodeDirectives.read(List.of(file), "", Map.of("REDIS_PASSWORD", ""));
        assertEquals(List.of("secret"), SecurityConfig.of(config).passwords());
    }

    /// These are variables of Bitnami's image. If we ignored them, a replica would start as a second master.
    @Test
    void bitnamiVariablesThatAreUnsafeToIgnoreAreRefused() throws Exception {
        assertWrong(Map.of("REDIS_REPLICATION_MODE", "slave"), "REDPOLL_CONF_REPLICAOF");
        assertWrong(Map.of("REDIS_DISABLE_COMMANDS", "FLUSHALL"), "REDPOLL_CONF_USER");
        assertWrong(Map.of("VALKEY_REPLICATION_MODE", "replica"), "REDPOLL_CONF_REPLICAOF");
        assertWrong(Map.of("VALKEY_PORT_NUMBER", "7000"), "REDPOLL_CONF_PORT");
        assertWrong(Map.of("VALKEY_TLS_ENABLED", "yes"), "REDPOLL_CONF_TLS_PORT");
        assertWrong(Map.of("REDIS_ACLFILE", "/users.acl"), "REDPOLL_CONF_ACLFILE");
        assertWrong(Map.of("REDIS_AOF_ENABLED", "yes"), "REDPOLL_CONF_APPENDONLY");
        assertWrong(Map.of("REDIS_MASTER_HOST", "redis"), "use the command redis-sentinel");
        assertWrong(Map.of("VALKEY_PRIMARY_HOST", "valkey"), "use the command redis-sentinel");
        assertWrong(Map.of("VALKEY_SENTINEL_QUORUM", "2"), "use the command redis-sentinel");
        assertWrong(Map.of("REDIS_SENTINEL_PASSWORD", "secret"), "set REDIS_PASSWORD");
        assertWrong(Map.of("REDIS_MASTER_PASSWORD_FILE", "/run/secrets/master"), "REDPOLL_CONF_MASTERAUTH");
        assertWrong(Map.of("VALKEY_RDB_POLICY", "900#1 60#5"), "REDPOLL_CONF_SAVE");
        assertWrong(Map.of("REDIS_RDB_POLICY_DISABLED", "yes"), "REDPOLL_CONF_SAVE");
        assertWrong(Map.of("REDIS_OVERRIDES_FILE", "/overrides.conf"), "first argument");
        assertWrong(Map.of("REDIS_NODES", "redis-0 redis-1 redis-2"), "REDPOLL_CONF_CLUSTER_ENABLED");
        var report = assertWrong(Map.of("VALKEY_PRIMARY_PASSWORD", "secret"), "REDPOLL_CONF_MASTERAUTH");
        assertFalse(report.contains("secret"), report);
        assertEquals("", password(Map.of("REDIS_REPLICATION_MODE", "master", "REDIS_DISABLE_COMMANDS", "")));
        assertEquals("", password(Map.of("VALKEY_REPLICATION_MODE", "primary", "VALKEY_TLS_ENABLED", "no")));
        assertEquals("", password(Map.of("REDIS_AOF_ENABLED", "false", "REDIS_TLS_ENABLED", "false")));
    }

    /// Bitnami's Helm chart sets its variables and passes the directives as well.
    @Test
    void bitnamiVariablesAreAcceptedIfTheirDirectivesAreSet() throws Exception {
        var password = write("password", "secret\n").toString();
        var environment = Map.of(
                "REDIS_REPLICATION_MODE", "replica",
                "REDIS_MASTER_HOST", "redis-master",
                "REDIS_MASTER_PASSWORD", "secret",
                "REDIS_TLS_ENABLED", "yes",
                "REDIS_PASSWORD_FILE", password,
                "REDIS_PASSWORD", "secret",
                "ALLOW_EMPTY_PASSWORD", "no");
        var words = "--port 0 --tls-port 6379 --slaveof redis-master 6379 --masterauth secret";
        var config = NodeDirectives.read(List.of(words.split(" ")), "", environment);
        assertEquals("redis-master 6379", config.valueAsText("replicaof"));
        assertEquals(List.of("secret"), SecurityConfig.of(config).passwords());
        var aof = Map.of("REDIS_AOF_ENABLED", "yes", "REDPOLL_CONF_APPENDONLY", "yes");
        assertEquals("yes", read(aof).valueAsText("appendonly"));
        var sentinel = Map.of("REDIS_MASTER_HOST", "redis", "REDPOLL_CONF_SENTINEL_MONITOR", "mymaster redis 6379 2");
        assertEquals(1, ConfigSources.read(List.of(), "", sentinel).lines().size());
    }

    @Test
    void passwordIsRequiredIfAllowEmptyPasswordIsNo() throws Exception {
        assertWrong(Map.of("ALLOW_EMPTY_PASSWORD", "no"), "set REDIS_PASSWORD or requirepass");
        assertWrong(
                Map.of("ALLOW_EMPTY_PASSWORD", "no", "REDPOLL_CONF_REQUIREPASS", ""),
                "set REDIS_PASSWORD or requirepass");
        assertEquals("secret", password(Map.of("ALLOW_EMPTY_PASSWORD", "no", "REDIS_PASSWORD", "secret")));
        assertEquals("", password(Map.of("ALLOW_EMPTY_PASSWORD", "yes")));
    }

    @Test
    void anErrorNamesTheVariableButShowsNoValue() {
        var report = assertWrong(Map.of("REDPOLL_CONF_REQUIREPAS", "secret"), """
                Reading the environment variable REDPOLL_CONF_REQUIREPAS
                >>> 'requirepas'
                Bad directive""");
        assertFalse(report.contains("secret"), report);
    }

    @Test
    void directiveThatNamesAFileKeepsThePathAsItsValue() throws Exception {
        var all = NodeDirectives.defaults().settings().stream()
                .map(Setting::name)
                .filter(name -> name.endsWith("-file"))
                .collect(Collectors.toSet());
        assertEquals(ConfigEnvironment.DIRECTIVES_ENDING_IN_FILE, all);
        var config = read(Map.of("REDPOLL_CONF_TLS_CERT_FILE", "/not/there.crt"));
        assertEquals("/not/there.crt", config.valueAsText("tls-cert-file"));
    }

    private static Config read(Map<String, String> environment) throws ConfigFileException {
        return NodeDirectives.read(List.of(), "", environment);
    }

    private static String password(Map<String, String> environment) throws ConfigFileException {
        return read(environment).get(SecurityConfig.REQUIREPASS);
    }

    private static String assertWrong(Map<String, String> environment, String expected) {
        var report =
                assertThrows(ConfigFileException.class, () -> read(environment)).fullReport();
        assertTrue(report.contains(expected), report);
        return report;
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }
}
