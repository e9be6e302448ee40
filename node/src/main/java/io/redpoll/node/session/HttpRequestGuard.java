package io.redpoll.node.session;

import io.redpoll.platform.bytes.Slice;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Recognizes HTTP among the requests of a client.
///
/// A web page can have a browser send HTTP to any port of the browser's machine, and each line of it would be a command
/// here. So the connection is closed at the first line of an HTTP request, before its body can run as commands.
public final class HttpRequestGuard {
    private static final Logger LOG = Logger.getLogger(HttpRequestGuard.class.getName());

    private HttpRequestGuard() {}

    /// Closes the connection, without a reply, if the client sent HTTP.
    ///
    /// @param commandName the name of the unknown command that the client sent
    /// @return whether the connection was closed
    public static boolean closeIfHttpRequest(Slice commandName, Session session) {
        if (session.caller() != Caller.CLIENT || (!commandName.is("POST") && !commandName.is("Host:"))) {
            return false;
        }
        LOG.log(
                Level.WARNING,
                "Possible attack: {0} sent an HTTP request, perhaps from a malicious web page. Closing the connection",
                session.connection());
        session.markClosing();
        session.connection().close();
        return true;
    }
}
