package io.redpoll.sentinel.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import io.redpoll.platform.process.Syslog;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Clock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class SentinelLogTest {
    @Test
    @EnabledOnOs(OS.LINUX)
    void eventsGoToSyslog(@TempDir Path directory) throws IOException {
        var syslog = new Syslog(directory.resolve("log"), "sentinel", Syslog.Facility.USER);
        var daemon = Socket.newSocketDomainDgram();
        try {
            daemon.bind(new DomainSocketAddress(directory.resolve("log").toString()));
            new SentinelLog(new PrintStream(OutputStream.nullOutputStream()), syslog, Clock.systemUTC())
                    .warning("+switch-master m");

            var datagram = ByteBuffer.allocateDirect(1000);
            var message = UTF_8.decode(datagram.limit(daemon.recv(datagram, 0, datagram.capacity())));
            assertTrue(message.toString().matches("<12>.* sentinel\\[\\d+]: \\+switch-master m"), message::toString);
        } finally {
            daemon.close();
        }
    }
}
