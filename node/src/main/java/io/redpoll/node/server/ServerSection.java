package io.redpoll.node.server;

import io.netty.channel.epoll.Epoll;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.platform.process.ServiceManager;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// INFO server: version, operating system, process id, uptime and so on.
public final class ServerSection implements InfoSection {
    private final Clock clock;
    private final HelloInfo helloInfo;
    private final String runId = String.format("%040x", new BigInteger(160, new SecureRandom()));
    private final IntSupplier port;
    private final Supplier<List<String>> listeners;
    private final String supervised;
    private final @Nullable Path configFile;
    private final long startedNs = System.nanoTime();

    /// @param port read at each use, because it is known only once the server listens
    /// @param listeners where the server listens, see [RespServer#listeners()]
    /// @param supervised the value of the `supervised` directive
    /// @param configFile null if there is none
    public ServerSection(
            Clock clock,
            HelloInfo helloInfo,
            IntSupplier port,
            Supplier<List<String>> listeners,
            String supervised,
            @Nullable Path configFile) {
        this.clock = clock;
        this.helloInfo = helloInfo;
        this.port = port;
        this.listeners = listeners;
        this.supervised = supervised;
        this.configFile = configFile;
    }

    @Override
    public String title() {
        return "Server";
    }

    @Override
    public void write(InfoLines to) {
        long us = clock.nowUs();
        long upSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedNs);
        var dialect = helloInfo.dialect();
        to.line("redis_version", dialect.redisVersion());
        if (dialect == Dialect.VALKEY) {
            to.line("server_name", dialect.server()).line("valkey_version", dialect.version());
        } else {
            to.line("server_name", "redpoll");
        }
        to.line("redpoll_version", Version.VERSION)
                .line("redis_git_sha1", "00000000")
                .line("redis_git_dirty", 0)
                .line("redis_build_id", "0")
                .line("redis_mode", helloInfo.mode())
                .line("os", property("os.name") + " " + property("os.version") + " " + property("os.arch"))
                .line("arch_bits", 64)
                .line("monotonic_clock", "System.nanoTime")
                .line("multiplexing_api", Epoll.isAvailable() ? "epoll" : "nio")
                .line("atomicvar_api", "VarHandle")
                .line("gcc_version", "0.0.0")
                .line("java_version", property("java.version"))
                .line("process_id", ProcessHandle.current().pid())
                .line("process_supervised", ServiceManager.isSupervisedBySystemd(supervised) ? "systemd" : "no")
                .line("run_id", runId)
                .line("tcp_port", port.getAsInt())
                .line("server_time_usec", us)
                .line("uptime_in_seconds", upSeconds)
                .line("uptime_in_days", TimeUnit.SECONDS.toDays(upSeconds))
                .line("hz", 10)
                .line("configured_hz", 10)
                .line("lru_clock", (us / 1_000_000) & 0xff_ffff)
                .line("executable", ProcessHandle.current().info().command().orElse(""))
                .line(
                        "config_file",
                        configFile == null ? "" : configFile.toAbsolutePath().toString())
                .line("io_threads_active", 0)
                .line("availability_zone", helloInfo.availabilityZone());
        var bindings = listeners.get();
        for (int i = 0; i < bindings.size(); i++) {
            to.line("listener" + i, bindings.get(i));
        }
    }

    private static String property(String name) {
        return System.getProperty(name, "");
    }
}
