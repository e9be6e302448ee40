package io.redpoll.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Where another process listens.
public record HostAndPort(String host, int port) {
    private static final int HOST_LENGTH_MAX = 512;

    public HostAndPort {
        if (host.isEmpty() || port < 0 || port > 65535) {
            throw new IllegalArgumentException("no host and port: '" + host + "', " + port);
        }
    }

    /// Whether an address from a client or a peer is safe to write to a file: its host is one short word.
    public static boolean isValid(String host, int port) {
        return !host.isEmpty()
                && host.length() <= HOST_LENGTH_MAX
                && host.chars()
                        .noneMatch(next -> next <= ' ' || Character.isWhitespace(next) || next == '"' || next == '\'')
                && port >= 0
                && port <= 65535;
    }

    /// `host:port`; the last colon separates them, so that an IPv6 address needs no brackets, but may have them.
    ///
    /// @throws ConfigException if the text has another format
    public static HostAndPort parse(String text) throws ConfigException {
        int colon = text.lastIndexOf(':');
        if (colon < 1 || text.startsWith("[[")) {
            throw new ConfigException("'" + text + "' is not host:port");
        }
        boolean hasBrackets = text.startsWith("[") && text.charAt(colon - 1) == ']';
        var host = hasBrackets ? text.substring(1, colon - 1) : text.substring(0, colon);
        return of(host, text.substring(colon + 1), "'" + text + "' is not host:port");
    }

    private static HostAndPort of(String host, String port, String wrong) throws ConfigException {
        try {
            return new HostAndPort(host, Integer.parseInt(port));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(wrong);
        }
    }

    /// The type of `replicaof`: two words, or `no one` for none.
    static ValueType<Optional<HostAndPort>> optional() {
        return new ValueType<>() {
            @Override
            public Optional<HostAndPort> parse(List<String> words) throws ConfigException {
                if (words.size() != 2) {
                    throw new ConfigException("wrong number of arguments");
                }
                if (words.get(0).equalsIgnoreCase("no") && words.get(1).equalsIgnoreCase("one")) {
                    return Optional.empty();
                }
                return Optional.of(of(words.get(0), words.get(1), "Invalid master port"));
            }

            @Override
            public String print(Optional<HostAndPort> value) {
                return value.map(master -> master.host + " " + master.port).orElse("");
            }

            @Override
            public boolean takesWords() {
                return true;
            }

            @Override
            public List<String> lines(Optional<HostAndPort> value) {
                return value.map(master -> List.of(ConfigWords.quoteIfNeeded(master.host) + " " + master.port))
                        .orElse(List.of());
            }
        };
    }

    static ValueType<List<HostAndPort>> list() {
        return new ValueType<>() {
            @Override
            public List<HostAndPort> parse(List<String> words) throws ConfigException {
                var found = new ArrayList<HostAndPort>();
                for (var word : words) {
                    if (!word.isEmpty()) {
                        found.add(HostAndPort.parse(word));
                    }
                }
                return List.copyOf(found);
            }

            @Override
            public String print(List<HostAndPort> value) {
                return value.stream().map(HostAndPort::toString).collect(Collectors.joining(" "));
            }

            @Override
            public boolean takesWords() {
                return true;
            }
        };
    }

    /// In the format that [#parse] reads.
    @Override
    public String toString() {
        return host + ":" + port;
    }
}
