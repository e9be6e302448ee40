package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BindAddressesTest {
    /// No machine has 203.0.113.1: RFC 5737 reserves it for documentation.
    @ParameterizedTest
    @CsvSource({
        "* -::*, 0.0.0.0",
        "127.0.0.1 -::1, 127.0.0.1",
        "10.0.0.1 127.0.0.1, 10.0.0.1 127.0.0.1",
        "127.0.0.1 ::1 10.0.0.1, 10.0.0.1 127.0.0.1 ::1",
        "::1 *, 0.0.0.0 ::1",
        "-203.0.113.1 127.0.0.2, 127.0.0.2",
        "-127.0.0.1, 127.0.0.1",
        "-203.0.113.1 -127.0.0.2, 127.0.0.2",
        "-203.0.113.1, 127.0.0.1",
        "-*, 0.0.0.0",
    })
    void hostsAreLimitedToTheBindDirective(String bind, String hosts) {
        assertEquals(hosts, String.join(" ", BindAddresses.reachableHosts(List.of(bind.split(" ")))));
    }
}
