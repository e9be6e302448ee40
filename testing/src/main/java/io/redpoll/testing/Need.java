package io.redpoll.testing;

/// What a test needs besides the JVM that runs it. `.ci/run` installs and starts all of it.
public enum Need {
    PROCESS("Redpoll processes of its own"),
    CLUSTER("a cluster of its own"),
    REAL_SERVER("Redis, Valkey or their tools"),
    OTHER_PROGRAMS("programs such as Python, Node.js, Helm or OpenSSL"),
    BROWSER("Chromium"),
    DOCKER("a Docker engine"),
    ROOT("root on Linux"),
    TIME("more time than this tier has");

    private final String description;

    Need(String description) {
        this.description = description;
    }

    @Override
    public String toString() {
        return description;
    }
}
