package io.redpoll.cli.importing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.cli.connection.AddressParser;
import io.redpoll.proto.cluster.HostAndPort;
import java.net.URLDecoder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/// The server from which data is imported: `redis://[user[:password]@]host[:port][/name]`, or `rediss://` for TLS.
///
/// @param isEncrypted whether it uses TLS
/// @param masterName the name of the master, if the server is a sentinel; may be empty if the sentinel monitors only
///     one master
public record SourceAddress(
        HostAndPort address,
        @Nullable String user,
        @Nullable String password,
        boolean isEncrypted,
        String masterName) {
    private static final String PLAIN_SCHEME = "redis://";
    private static final String TLS_SCHEME = "rediss://";
    private static final int DEFAULT_PORT = 6379;

    /// Reads an address. Special characters in the user and the password must be escaped, such as `%40` for `@` (RFC
    /// 3986).
    ///
    /// @throws TypeConversionException which picocli reports as wrong usage
    public static SourceAddress parse(String text) {
        boolean isEncrypted = text.startsWith(TLS_SCHEME);
        if (!isEncrypted && !text.startsWith(PLAIN_SCHEME)) {
            throw new TypeConversionException("'" + text + "' does not begin with redis:// or rediss://");
        }
        var rest = text.substring((isEncrypted ? TLS_SCHEME : PLAIN_SCHEME).length());
        int slash = rest.indexOf('/', Math.max(0, rest.lastIndexOf('@')));
        var name = slash < 0 ? "" : percentDecode(rest.substring(slash + 1));
        rest = slash < 0 ? rest : rest.substring(0, slash);
        int at = rest.lastIndexOf('@');
        String user = null;
        String password = null;
        if (at >= 0) {
            int colon = rest.indexOf(':');
            user = percentDecode(rest.substring(0, colon < 0 || colon > at ? at : colon));
            password = colon < 0 || colon > at ? null : percentDecode(rest.substring(colon + 1, at));
        }
        var host = rest.substring(at + 1);
        boolean hasPort = host.lastIndexOf(':') > host.lastIndexOf(']');
        return new SourceAddress(
                AddressParser.parse(hasPort ? host : host + ":" + DEFAULT_PORT),
                user == null || user.isEmpty() ? null : user,
                password,
                isEncrypted,
                name);
    }

    private static String percentDecode(String text) {
        try {
            return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException("a % in the address is not followed by two hexadecimal digits");
        }
    }
}
