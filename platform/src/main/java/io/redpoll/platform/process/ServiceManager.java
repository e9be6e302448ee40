package io.redpoll.platform.process;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Reports the state of this process to systemd: `Type=notify` and `WatchdogSec` in a unit (sd_notify(3)).
///
/// Messages are datagrams to the socket in the environment variable `NOTIFY_SOCKET`. If it is not set, nothing is sent.
/// Safe for use by any thread.
public final class ServiceManager {
    private static final long REPORT_PERIOD_SECONDS = 5;

    /// During startup and shutdown, each report extends systemd's timeout by this time.
    private static final long TIMEOUT_EXTENSION_US = TimeUnit.SECONDS.toMicros(60);

    private static final long SEND_TIMEOUT_SECONDS = 1;

    private final Map<String, String> environment;
    private final @Nullable DomainSocketAddress notifySocket;
    private final @Nullable EventLoopGroup eventLoop;
    private volatile boolean isReady;

    private ServiceManager(Map<String, String> environment, @Nullable DomainSocketAddress notifySocket) {
        this.environment = environment;
        this.notifySocket = notifySocket;
        this.eventLoop = notifySocket == null
                ? null
                : new MultiThreadIoEventLoopGroup(
                        1, Thread.ofPlatform().name("systemd").daemon().factory(), EpollIoHandler.newFactory());
    }

    /// Creates an instance for a value of the directive `supervisedMode`. With `systemd` and `auto`, it sends
    /// messages if systemd has started this process.
    public static ServiceManager of(String supervisedMode) {
        return of(supervisedMode, System.getenv());
    }

    /// Whether systemd has started this process, and `supervisedMode` allows messages to it.
    public static boolean isSupervisedBySystemd(String supervisedMode) {
        return isSupervisedBySystemd(supervisedMode, System.getenv());
    }

    private static boolean isSupervisedBySystemd(String supervisedMode, Map<String, String> environment) {
        return (supervisedMode.equals("systemd") || supervisedMode.equals("auto"))
                && !environment.getOrDefault("NOTIFY_SOCKET", "").isEmpty()
                && Epoll.isAvailable();
    }

    static ServiceManager of(String supervisedMode, Map<String, String> environment) {
        if (!isSupervisedBySystemd(supervisedMode, environment)) {
            return new ServiceManager(environment, null);
        }
        var path = environment.getOrDefault("NOTIFY_SOCKET", "");
        // `@` marks a socket name in the abstract namespace. It stands for a leading zero byte, which an environment
        // variable cannot contain.
        return new ServiceManager(
                environment, new DomainSocketAddress(path.startsWith("@") ? "\0" + path.substring(1) : path));
    }

    /// Whether `supervisedMode` names a service manager that did not start this process, or that is not supported.
    public static boolean isSupervisorMissing(String supervisedMode) {
        return !supervisedMode.equals("no") && !supervisedMode.equals("auto") && !isSupervisedBySystemd(supervisedMode);
    }

    /// Whether messages are sent to systemd.
    public boolean isNotifyingSystemd() {
        return notifySocket != null;
    }

    /// Reports the progress of startup or shutdown, at once and then every 5 s, which extends systemd's timeout. Also
    /// reports that the process is alive, as often as `WatchdogSec` in the unit requires.
    ///
    /// @param progressText returns one line for `systemctl status` during startup or shutdown; empty at other
    ///     times
    /// @param isAlive whether the process is healthy; false makes systemd restart it
    public void startReporting(Supplier<String> progressText, BooleanSupplier isAlive) {
        var reportingLoop = eventLoop;
        if (reportingLoop == null) {
            return;
        }
        reportProgress(progressText.get());
        reportingLoop.scheduleAtFixedRate(
                () -> reportProgress(progressText.get()),
                REPORT_PERIOD_SECONDS,
                REPORT_PERIOD_SECONDS,
                TimeUnit.SECONDS);
        long watchdogPeriodUs = watchdogTimeoutUs();
        if (watchdogPeriodUs > 0) {
            reportingLoop.scheduleAtFixedRate(
                    () -> {
                        if (isAlive.getAsBoolean()) {
                            sendToSystemd("WATCHDOG=1");
                        }
                    },
                    0,
                    watchdogPeriodUs / 2,
                    TimeUnit.MICROSECONDS);
        }
    }

    private void reportProgress(String progress) {
        if (!progress.isEmpty()) {
            sendToSystemd("STATUS=" + progress + "\nEXTEND_TIMEOUT_USEC=" + TIMEOUT_EXTENSION_US);
        }
    }

    /// 0 if there is no watchdog, or if it is meant for another process.
    private long watchdogTimeoutUs() {
        var watchdogPid = environment.getOrDefault("WATCHDOG_PID", "");
        boolean isForThisProcess = watchdogPid.isEmpty()
                || watchdogPid.equals(Long.toString(ProcessHandle.current().pid()));
        return isForThisProcess ? Long.parseLong(environment.getOrDefault("WATCHDOG_USEC", "0")) : 0;
    }

    /// Reports that the process is ready, so that systemd starts units that wait for it.
    public void reportReady(String status) {
        isReady = true;
        sendToSystemd("READY=1\nSTATUS=" + status);
    }

    /// Reports the shutdown. Returns when systemd has the message, at the latest after a second.
    public void reportStopping() {
        if (isReady) {
            sendToSystemd("STOPPING=1\nSTATUS=Ending");
        }
        var sendingLoop = eventLoop;
        if (sendingLoop != null) {
            sendingLoop.submit(() -> {}).awaitUninterruptibly(SEND_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }

    /// Connects for each message, because systemd may have been restarted since the last one.
    private void sendToSystemd(String message) {
        if (eventLoop == null) {
            return;
        }
        new Bootstrap()
                .group(eventLoop)
                .channel(EpollDomainDatagramChannel.class)
                .handler(new ChannelInboundHandlerAdapter())
                .connect(notifySocket)
                .addListener((ChannelFutureListener) connected -> {
                    if (connected.isSuccess()) {
                        connected
                                .channel()
                                .writeAndFlush(Unpooled.copiedBuffer(message, StandardCharsets.UTF_8))
                                .addListener(ChannelFutureListener.CLOSE);
                    }
                });
    }
}
