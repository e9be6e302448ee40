package io.redpoll.node.server;

import io.netty.channel.epoll.Epoll;
import io.redpoll.node.config.Behavior;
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
    private final Supplier<List<String>> listenerInfoLines;
    private final String supervisedMode;
    private final @Nullable Path configFile;
    private final long startedAtNs = System.nanoTime();

    /// @param port read at each use, because it is known only once the server listens
    /// @param listenerInfoLines where the server listens, see [RespServer#listenerInfoLines()]
    /// @param supervisedMode the value of the `supervisedMode` directive
    /// @param configFile null if there is none
    public ServerSection(
            Clock clock,
            HelloInfo helloInfo,
            IntSupplier port,
            Supplier<List<String>> listenerInfoLines,
            String supervisedMode,
            @Nullable Path configFile) {
        this.clock = clock;
        this.helloInfo = helloInfo;
        this.port = port;
        this.listenerInfoLines = listenerInfoLines;
        this.supervisedMode = supervisedMode;
        this.configFile = configFile;
    }

    @Override
    public String title() {
        return "Server";
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        long nowUs = clock.nowUs();
        long uptimeSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedAtNs);
        var dialect = helloInfo.dialect();
        infoLines.addField("redis_version", dialect.reportedRedisVersion());
        if (dialect.has(Behavior.REPORTS_VALKEY_VERSION)) {
            infoLines.addField("server_name", dialect.serverName()).addField("valkey_version", dialect.serverVersion());
        } else {
            infoLines.addField("server_name", "redpoll");
        }
        infoLines
                .addField("redpoll_version", Version.VERSION)
                .addField("redis_git_sha1", "00000000")
                .addField("redis_git_dirty", 0)
                .addField("redis_build_id", "0")
                .addField("redis_mode", helloInfo.serverMode())
                .addField(
                        "os",
                        systemProperty("os.name") + " " + systemProperty("os.version") + " "
                                + systemProperty("os.arch"))
                .addField("arch_bits", 64)
                .addField("monotonic_clock", "System.nanoTime")
                .addField("multiplexing_api", Epoll.isAvailable() ? "epoll" : "nio")
                .addField("atomicvar_api", "VarHandle")
                .addField("gcc_version", "0.0.0")
                .addField("java_version", systemProperty("java.version"))
                .addField("process_id", ProcessHandle.current().pid())
                .addField("process_supervised", ServiceManager.isSupervisedBySystemd(supervisedMode) ? "systemd" : "no")
                .addField("run_id", runId)
                .addField("tcp_port", port.getAsInt())
                .addField("server_time_usec", nowUs)
                .addField("uptime_in_seconds", uptimeSeconds)
                .addField("uptime_in_days", TimeUnit.SECONDS.toDays(uptimeSeconds))
                .addField("hz", 10)
                .addField("configured_hz", 10)
                .addField("lru_clock", (nowUs / 1_000_000) & 0xff_ffff)
                .addField("executable", ProcessHandle.current().info().command().orElse(""))
                .addField(
                        "config_file",
                        configFile == null ? "" : configFile.toAbsolutePath().toString())
                .addField("io_threads_active", 0)
                .addField("availability_zone", helloInfo.availabilityZone());
        var listenerLines = listenerInfoLines.get();
        for (int i = 0; i < listenerLines.size(); i++) {
            infoLines.addField("listener" + i, listenerLines.get(i));
        }
    }

    private static String systemProperty(String name) {
        return System.getProperty(name, "");
    }
}
