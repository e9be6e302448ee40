package io.redpoll.node.config;

import static com.google.common.collect.ImmutableList.toImmutableList;
import static com.google.common.collect.ImmutableMap.toImmutableMap;
import static com.google.common.collect.Sets.toImmutableEnumSet;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableSet;
import io.redpoll.node.config.DialectTable.Kind;
import io.redpoll.node.config.DialectTable.Row;
import java.util.List;
import java.util.Map;

/// The server that a node imitates: `dialect`. Clients avoid commands that the reported version does not have, and
/// expect the behavior of the reported server. All other differences are rows of the [DialectTable].
public enum Dialect {
    /// Redis 7.2, the common ancestor of current Redis and Valkey.
    COMMON("redis", "7.2.4", "7.2.4"),
    REDIS("redis", "8.8.0", "8.8.0"),
    VALKEY("valkey", "9.1.0", "7.2.4");

    private final String serverName;
    private final String serverVersion;
    private final String reportedRedisVersion;
    private final ImmutableSet<Behavior> behaviors;
    private final ImmutableList<ErrorWording> errorWordings;
    private final ImmutableList<ErrorWording> brandWordings;

    Dialect(String serverName, String serverVersion, String reportedRedisVersion) {
        this.serverName = serverName;
        this.serverVersion = serverVersion;
        this.reportedRedisVersion = reportedRedisVersion;
        this.behaviors =
                rows(Kind.BEHAVIOR).keySet().stream().map(Behavior::valueOf).collect(toImmutableEnumSet());
        this.errorWordings = wordings(Kind.ERROR);
        this.brandWordings = wordings(Kind.BRAND);
    }

    private ImmutableList<ErrorWording> wordings(Kind kind) {
        return rows(kind).entrySet().stream()
                .map(row -> ErrorWording.of(row.getKey(), row.getValue()))
                .collect(toImmutableList());
    }

    /// Whether the table gives this dialect the behavior. Fast enough for the path of a command.
    public boolean has(Behavior behavior) {
        return behaviors.contains(behavior);
    }

    /// The subjects and values of this dialect's rows of one kind, in the table's order. Reads the whole table, so keep
    /// the result.
    public Map<String, String> rows(Kind kind) {
        var name = Ascii.toLowerCase(name());
        return DialectTable.ROWS.stream()
                .filter(row -> row.kind() == kind && row.dialects().contains(name))
                .collect(toImmutableMap(Row::subject, Row::value));
    }

    /// An error in the words of this dialect.
    ///
    /// @param error the code and the message; not changed
    /// @return the same array if the dialect has no other wording
    public byte[] reword(byte[] error) {
        return reword(error, errorWordings);
    }

    /// A text with the name of this dialect's product in it.
    ///
    /// @return the same array if the text does not name the product
    public byte[] brand(byte[] text) {
        return reword(text, brandWordings);
    }

    private static byte[] reword(byte[] original, List<ErrorWording> wordings) {
        if (wordings.isEmpty()) {
            return original;
        }
        var text = new String(original, ISO_8859_1);
        for (var wording : wordings) {
            var reworded = wording.reword(text);
            if (reworded != null) {
                return reworded.getBytes(ISO_8859_1);
            }
        }
        return original;
    }

    /// The name of the server in HELLO.
    public String serverName() {
        return serverName;
    }

    /// The server's own version, in HELLO.
    public String serverVersion() {
        return serverVersion;
    }

    /// The version of Redis, in INFO and in scripts.
    public String reportedRedisVersion() {
        return reportedRedisVersion;
    }
}
