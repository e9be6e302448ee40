package io.redpoll.cli.importing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.cli.connection.AddressParser;
import io.redpoll.proto.cluster.HostAndPort;
import java.net.URLDecoder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/// The server from which data is imported: `redis://[user[:password]@]host[:port][/name]`, or `rediss://` for TLS.
///
/// @param usesTls whether it uses TLS
/// @param sentinelMasterName the name of the master, if the server is a sentinel; may be empty if the sentinel
///     monitors only one master
public record SourceAddress(
        HostAndPort address,
        @Nullable String user,
        @Nullable String password,
        boolean usesTls,
        String sentinelMasterName) {
    private static final String PLAIN_SCHEME = "redis://";
    private static final String TLS_SCHEME = "rediss://";
    private static final int DEFAULT_PORT = 6379;

    /// Reads an address. Special characters in the user and the password must be escaped, such as `%40` for `@` (RFC
    /// 3986).
    ///
    /// @throws TypeConversionException which picocli reports as wrong usage
    public static SourceAddress parse(String text) {
        boolean usesTls = text.startsWith(TLS_SCHEME);
        if (!usesTls && !text.startsWith(PLAIN_SCHEME)) {
            throw new TypeConversionException("'" + text + "' does not begin with redis:// or rediss://");
        }
        var afterScheme = text.substring((usesTls ? TLS_SCHEME : PLAIN_SCHEME).length());
        int slashIndex = afterScheme.indexOf('/', Math.max(0, afterScheme.lastIndexOf('@')));
        var masterName = slashIndex < 0 ? "" : percentDecode(afterScheme.substring(slashIndex + 1));
        afterScheme = slashIndex < 0 ? afterScheme : afterScheme.substring(0, slashIndex);
        int atSignIndex = afterScheme.lastIndexOf('@');
        String user = null;
        String password = null;
        if (atSignIndex >= 0) {
            int colonIndex = afterScheme.indexOf(':');
            user = percentDecode(
                    afterScheme.substring(0, colonIndex < 0 || colonIndex > atSignIndex ? atSignIndex : colonIndex));
            password = colonIndex < 0 || colonIndex > atSignIndex
                    ? null
                    : percentDecode(afterScheme.substring(colonIndex + 1, atSignIndex));
        }
        var hostWithOptionalPort = afterScheme.substring(atSignIndex + 1);
        boolean hasPort = hostWithOptionalPort.lastIndexOf(':') > hostWithOptionalPort.lastIndexOf(']');
        return new SourceAddress(
                AddressParser.parse(hasPort ? hostWithOptionalPort : hostWithOptionalPort + ":" + DEFAULT_PORT),
                user == null || user.isEmpty() ? null : user,
                password,
                usesTls,
                masterName);
    }

    private static String percentDecode(String text) {
        try {
            return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException("a % in the address is not followed by two hexadecimal digits");
        }
    }
}
