package io.redpoll.cli.importing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.proto.cluster.HostAndPort;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.TypeConversionException;

class SourceAddressTest {
    @Test
    void hostWithoutPortGetsTheDefaultPort() {
        assertEquals(
                new SourceAddress(new HostAndPort("db", 6379), null, null, false, ""),
                SourceAddress.parse("redis://db"));
    }

    @Test
    void allPartsOfAnAddressAreParsed() {
        assertEquals(
                new SourceAddress(new HostAndPort("::1", 7000), "me", "p@ss/+", true, "main"),
                SourceAddress.parse("rediss://me:p%40ss%2F+@[::1]:7000/main"));
    }

    @Test
    void passwordNeedsNoUser() {
        assertEquals(
                new SourceAddress(new HostAndPort("db", 6379), null, "secret", false, ""),
                SourceAddress.parse("redis://:secret@db:6379"));
    }

    @Test
    void otherSchemesAreRefused() {
        assertThrows(TypeConversionException.class, () -> SourceAddress.parse("127.0.0.1:6379"));
        assertThrows(TypeConversionException.class, () -> SourceAddress.parse("redis://db:port"));
        assertThrows(TypeConversionException.class, () -> SourceAddress.parse("redis://:%4@db"));
    }
}
