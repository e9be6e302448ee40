package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TlsDirectivesTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "key", "tls/server.PEM", "server.key.2", "/run/secrets/tls_key"})
    void clientMaySetAKeyFileWithAConventionalName(String path) throws Exception {
        assertEquals(path, setKeyFile(path, "--tls-key-file", "former"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"node.state", "sm/snapshot.9_9", "/proc/self/fd/3", "a.key.d/../dump.rdb", "log/valkey"})
    void onlyTheOperatorMaySetAKeyFileWithAnUnusualName(String path) throws Exception {
        assertThrows(ConfigException.class, () -> setKeyFile(path));
        assertEquals(path, setKeyFile(path, "--tls-key-file", path));
        assertEquals(path, setKeyFile(path, "--enable-protected-configs", "yes"));
    }

    private static String setKeyFile(String path, String... arguments) throws Exception {
        var config = Config.of(ConfigSources.read(List.of(arguments)), TlsDirectives.ALL);
        config.applyConfigSet(List.of(new Config.Assignment("tls-key-file", path)));
        return config.valueAsText("tls-key-file");
    }
}
