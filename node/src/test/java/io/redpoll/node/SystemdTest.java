package io.redpoll.node;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import io.redpoll.node.persistence.NodeProgram;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node as systemd starts it with `Type=notify`. The test plays the role of systemd.
@Needs(PROCESS)
class SystemdTest {
    private static final Duration START = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    private final ConcurrentLinkedQueue<String> messages = new ConcurrentLinkedQueue<>();
    private final int port = Ports.take();
    private EventLoopGroup loop;

    @BeforeEach
    void requireEpoll() {
        assumeTrue(Epoll.isAvailable(), "Unix datagrams need Linux");
        loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    }

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void systemdIsNotifiedOfStartAndShutdown() throws Exception {
        var socket = directory.resolve("notify").toString();
        listen(socket);
        var node = start(socket);
        try {
            Await.until("ready", START, () -> messages.contains("READY=1\nSTATUS=Ready to accept connections"));
            assertTrue(messages.remove().matches("STATUS=Loading \\d+ %\nEXTEND_TIMEOUT_USEC=60000000"));
            Await.until("the watchdog", () -> messages.contains("WATCHDOG=1"));
            try (var peer = new RespClient(port)) {
                assertTrue(peer.ask("INFO server").contains("process_supervised:systemd"));
            }
            node.destroy();
            Await.until("stopping", () -> messages.contains("STOPPING=1\nSTATUS=Ending"));
            assertTrue(node.waitFor(30, TimeUnit.SECONDS));
            assertEquals(0, node.exitValue());
        } finally {
            node.destroyForcibly();
        }
    }

    /// A name in the abstract namespace, as used in containers.
    @Test
    void abstractNotifySocketIsSupported() throws Exception {
        var name = "redpoll-test-" + ProcessHandle.current().pid();
        listen("\0" + name);
        var node = start("@" + name);
        try {
            Await.until("ready", START, () -> messages.contains("READY=1\nSTATUS=Ready to accept connections"));
        } finally {
            node.destroyForcibly();
        }
    }

    /// `daemonize yes` has no effect under systemd, because the process that it started must stay.
    private Process start(String socket) throws Exception {
        var words = new ArrayList<>(NodeProgram.COMMAND);
        words.addAll(List.of("--port", "" + port, "--dir", directory.toString(), "--save", ""));
        words.addAll(List.of("--supervised", "auto", "--daemonize", "yes", "--logfile", "node.log"));
        var builder = new ProcessBuilder(words).inheritIO();
        builder.environment().put("NOTIFY_SOCKET", socket);
        builder.environment().put("WATCHDOG_USEC", "400000");
        return builder.start();
    }

    private void listen(String socket) throws InterruptedException {
        new Bootstrap()
                .group(loop)
                .channel(EpollDomainDatagramChannel.class)
                .handler(new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, DomainDatagramPacket packet) {
                        messages.add(packet.content().toString(StandardCharsets.UTF_8));
                    }
                })
                .bind(new DomainSocketAddress(socket))
                .sync();
    }
}
