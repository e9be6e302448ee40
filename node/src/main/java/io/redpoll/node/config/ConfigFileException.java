package io.redpoll.node.config;

/// A configuration that cannot be used: the process prints [#fullReport()] and exits with a status other than 0.
public final class ConfigFileException extends Exception {
    private static final long serialVersionUID = 1;

    private final String summary;
    private final String fullReport;

    private ConfigFileException(String message, String summary, String fullReport) {
        super(message);
        this.summary = summary;
        this.fullReport = fullReport;
    }

    static ConfigFileException unreadable(String file, String reason) {
        var text = "Fatal error, can't open config file '" + file + "': " + reason;
        return new ConfigFileException(text, text, text);
    }

    /// A directive that is wrong.
    ///
    /// @param location where it was read
    public static ConfigFileException invalidLine(String location, String line, String reason) {
        var locationText = "Reading " + location;
        var report = """

                *** FATAL CONFIG FILE ERROR (Redpoll) ***
                %s
                >>> '%s'
                %s
                """.formatted(locationText, line, reason);
        return new ConfigFileException(
                locationText + ": " + line + ": " + reason, reason + " (" + location + ")", report);
    }

    /// The reason and the place, without the line, which may have a password.
    String summary() {
        return summary;
    }

    /// What the operator should see on the error stream.
    public String fullReport() {
        return fullReport;
    }
}
