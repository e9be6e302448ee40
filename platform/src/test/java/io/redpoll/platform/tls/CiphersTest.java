package io.redpoll.platform.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CiphersTest {
    private static final List<String> AVAILABLE = List.of(
            "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "TLS_PSK_WITH_AES_128_CBC_SHA",
            "TLS_EMPTY_RENEGOTIATION_INFO_SCSV");

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DEFAULT:-AES128-SHA | ECDHE_RSA_WITH_AES_128_GCM_SHA256, ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,"
                        + " ECDHE_RSA_WITH_AES_256_CBC_SHA",
                "AES128-SHA:ECDHE-RSA-AES128-GCM-SHA256 | RSA_WITH_AES_128_CBC_SHA, ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                "DEFAULT:!SHA1:-AES128-SHA256:!kRSA | ECDHE_RSA_WITH_AES_128_GCM_SHA256,"
                        + " ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
                "DHE-RSA-AES128-GCM-SHA256:AES128-SHA | RSA_WITH_AES_128_CBC_SHA",
                "EECDH+AESGCM:EDH+AESGCM | ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                "HIGH:!aNULL:!MD5:-ALL:ecdhe-ecdsa-chacha20-poly1305 | ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
                "!SHA1:!CHACHA20:HIGH | ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                "AESGCM@SECLEVEL=2: | ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                "SHA1:+ECDHE | RSA_WITH_AES_128_CBC_SHA, ECDHE_RSA_WITH_AES_256_CBC_SHA",
                "AES128-SHA:AES256:@STRENGTH | ECDHE_RSA_WITH_AES_256_CBC_SHA, RSA_WITH_AES_128_CBC_SHA",
            })
    void suitesAreSelectedWithOpenSslSyntax(String words, String suites) {
        var names = List.of(suites.split(", ", -1)).stream().map("TLS_"::concat).toList();
        assertEquals(names, Ciphers.selectTls12Suites(words, AVAILABLE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"!GOST", "PROFILE=SYSTEM", "@SECLEVEL=3"})
    void unknownWordIsAnError(String word) {
        assertThrows(IllegalArgumentException.class, () -> Ciphers.selectTls12Suites("DEFAULT:" + word, AVAILABLE));
    }

    @Test
    void emptySelectionIsAnError() {
        assertThrows(
                IllegalArgumentException.class, () -> Ciphers.selectTls12Suites("AES128-SHA:-AES128-SHA", AVAILABLE));
        assertThrows(IllegalArgumentException.class, () -> Ciphers.selectTls12Suites("PSK-AES128-SHA", AVAILABLE));
    }

    @Test
    void suitesOfTls13AreChosenByName() {
        assertEquals(AVAILABLE.subList(0, 2), Ciphers.selectTls13Suites("", AVAILABLE));
        assertEquals(AVAILABLE.subList(1, 2), Ciphers.selectTls13Suites("TLS_CHACHA20_POLY1305_SHA256", AVAILABLE));
        assertThrows(
                IllegalArgumentException.class, () -> Ciphers.selectTls13Suites("TLS_AES_128_CCM_SHA256", AVAILABLE));
    }
}
