package io.redpoll.proto.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class HostAndPortTest {
    @Test
    void onlyTheDisplayedFormOfAnIpv6AddressHasBrackets() {
        var address = new HostAndPort("::1", 7000);
        assertEquals("::1:7000", address.toString());
        assertEquals("[::1]:7000", address.displayText());
        assertEquals(address, HostAndPort.parse("::1:7000"));
        assertEquals(address, HostAndPort.parseDisplayText("::1:7000"));
        assertEquals(address, HostAndPort.parseDisplayText("[::1]:7000"));
    }
}
