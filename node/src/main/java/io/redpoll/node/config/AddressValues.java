package io.redpoll.node.config;

import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Addresses of other processes as values of directives.
public final class AddressValues {
    private AddressValues() {}

    /// Parses `host:port`. An IPv6 address needs no brackets, but may have them.
    ///
    /// @throws ConfigException if the text has another format
    public static HostAndPort parse(String text) throws ConfigException {
        try {
            if (text.contains(":") && !text.startsWith("[[")) {
                return HostAndPort.parseDisplayText(text).requireHostAndValidPort();
            }
        } catch (IllegalArgumentException e) {
            // Reported below.
        }
        throw new ConfigException("'" + text + "' is not host:port");
    }

    /// The type of `replicaof`: two words, or `no one` for none.
    static SettingType<Optional<HostAndPort>> optionalAddressType() {
        return new SettingType<>() {
            @Override
            public Optional<HostAndPort> parse(List<String> words) throws ConfigException {
                if (words.size() != 2) {
                    throw new ConfigException("wrong number of arguments");
                }
                if (words.get(0).equalsIgnoreCase("no") && words.get(1).equalsIgnoreCase("one")) {
                    return Optional.empty();
                }
                try {
                    return Optional.of(
                            new HostAndPort(words.get(0), Integer.parseInt(words.get(1))).requireHostAndValidPort());
                } catch (IllegalArgumentException e) {
                    throw new ConfigException("Invalid master port");
                }
            }

            @Override
            public String format(Optional<HostAndPort> value) {
                return value.map(master -> master.host() + " " + master.port()).orElse("");
            }

            @Override
            public boolean takesMultipleWords() {
                return true;
            }

            @Override
            public List<String> configLines(Optional<HostAndPort> value) {
                return value.map(master -> List.of(ConfigWords.quoteIfNeeded(master.host()) + " " + master.port()))
                        .orElse(List.of());
            }
        };
    }

    static SettingType<List<HostAndPort>> addressListType() {
        return new SettingType<>() {
            @Override
            public List<HostAndPort> parse(List<String> words) throws ConfigException {
                var addresses = new ArrayList<HostAndPort>();
                for (var word : words) {
                    if (!word.isEmpty()) {
                        addresses.add(AddressValues.parse(word));
                    }
                }
                return List.copyOf(addresses);
            }

            @Override
            public String format(List<HostAndPort> value) {
                return value.stream().map(HostAndPort::toString).collect(Collectors.joining(" "));
            }

            @Override
            public boolean takesMultipleWords() {
                return true;
            }
        };
    }
}
