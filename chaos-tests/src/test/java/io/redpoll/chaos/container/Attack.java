package io.redpoll.chaos.container;

import java.io.IOException;
import java.util.random.RandomGenerator;

/// One way in which a client tries to exhaust the memory, the threads or the file descriptors of a server.
interface Attack {
    /// A server without a password. Its TLS port needs no client certificate.
    record Target(String host, int port, int tlsPort, int httpPort) {}

    /// Attacks for a few seconds at most, and closes its connections. Runs on a virtual thread, beside other attacks.
    /// An interrupt ends it.
    ///
    /// @throws IOException if the server closes a connection or does not answer, which it may do
    void run(Target target, RandomGenerator random) throws IOException;
}
