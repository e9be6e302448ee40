package io.redpoll.node.config;

/// How much memory all clients together may take: `maxmemory-clients`. A percentage has no effect if `maxmemory` has no
/// limit.
///
/// @param absoluteBytes 0 for no limit
/// @param percentOfMaxmemory of `maxmemory`; 0 if the limit is in bytes
public record ClientMemory(long absoluteBytes, int percentOfMaxmemory) {
    static final ClientMemory UNLIMITED = new ClientMemory(0, 0);

    /// The limit in bytes; 0 for no limit.
    public long bytesMax(long maxmemoryBytes) {
        return percentOfMaxmemory == 0 ? absoluteBytes : maxmemoryBytes / 100 * percentOfMaxmemory;
    }

    static SettingType<ClientMemory> settingType() {
        return SettingType.of(ClientMemory::parse, ClientMemory::toString);
    }

    private static ClientMemory parse(String word) throws ConfigException {
        if (!word.endsWith("%")) {
            return new ClientMemory(SettingType.Memory.parse(word), 0);
        }
        try {
            int percent = Integer.parseInt(word.substring(0, word.length() - 1));
            if (percent > 100) {
                throw new ConfigException("percentage argument must be less or equal to 100");
            }
            if (percent >= 0) {
                return new ClientMemory(0, percent);
            }
        } catch (NumberFormatException e) {
            // The exception is thrown below.
        }
        throw new ConfigException("argument must be a memory or percent value");
    }

    /// As CONFIG GET shows it.
    @Override
    public String toString() {
        return percentOfMaxmemory == 0 ? Long.toString(absoluteBytes) : percentOfMaxmemory + "%";
    }
}
