package io.redpoll.node.config;

/// Settings of the port for metrics and health checks. These directives exist only in Redpoll.
///
/// @param port `metrics-port`: the HTTP port; 0 disables it
/// @param bindAddress `metrics-bind`: the single address to listen on; `*` means all addresses
/// @param user `metrics-user`: the user who may read the metrics
/// @param password `metrics-password`: that user's password; if empty, anyone may read the metrics
/// @param usesTls `metrics-tls`: whether the port uses HTTPS, with the certificate of `tls-cert-file`
public record MetricsConfig(int port, String bindAddress, String user, String password, boolean usesTls) {
    static final Settings ALL = new Settings();
    static final Setting<Integer> METRICS_PORT =
            ALL.number("metrics-port", 0, 0, 65_535).immutableButAllowSameValue();
    static final Setting<String> METRICS_BIND =
            ALL.text("metrics-bind", "127.0.0.1").immutableButAllowSameValue();
    static final Setting<String> METRICS_USER =
            ALL.text("metrics-user", "metrics").immutableButAllowSameValue();
    static final Setting<String> METRICS_PASSWORD =
            ALL.text("metrics-password", "").immutableButAllowSameValue();
    static final Setting<Boolean> METRICS_TLS = ALL.yesNo("metrics-tls", false).immutableButAllowSameValue();

    /// The settings as they are now.
    public static MetricsConfig of(Config config) {
        return new MetricsConfig(
                config.get(METRICS_PORT),
                config.get(METRICS_BIND),
                config.get(METRICS_USER),
                config.get(METRICS_PASSWORD),
                config.get(METRICS_TLS));
    }

    /// Omits the password.
    @Override
    public String toString() {
        return "MetricsConfig[port=" + port + ", bind=" + bindAddress + ", user=" + user + ", tls=" + usesTls + "]";
    }
}
