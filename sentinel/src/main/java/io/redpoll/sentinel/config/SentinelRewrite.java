package io.redpoll.sentinel.config;

import com.google.common.base.Ascii;
import io.redpoll.node.config.ConfigLines;
import io.redpoll.node.config.ConfigRewrite;
import io.redpoll.node.config.ConfigWords;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/// Writes the monitored masters and changed settings into sentinel.conf. All other lines stay as they are. Safe for any
/// thread.
///
/// A line has a *key*, the words that say what it is about (`sentinel auth-pass mymaster`), and values. Keys that the
/// command line, the environment or an included file sets are never written: they would override the file anyway, and
/// may be secrets.
///
/// The group's state may change while a sentinel is down, so what it has written into its file may be outdated at the
/// next start. That must not be taken for an operator's edit. So a comment holds checksums of the written values.
public final class SentinelRewrite {
    private static final String CHECKSUM_LINE_PREFIX = "# Checksums by which the sentinel recognizes what you edit: ";
    private static final String SENTINEL_KEYWORD = "sentinel";
    private static final String MONITOR_KEYWORD = "monitor";

    /// After removals of this size, those of lines that are not in the file are forgotten.
    private static final int REMOVAL_BYTES_BEFORE_PRUNE = 256 << 10;

    /// The limit for the lines about masters. A rewrite has several copies of the file on the heap.
    private static final long MASTER_LINE_CHARS_MAX = StateLimits.PROCESS_WIDE.heapBudgetBytes() / 32;

    /// The directives that have several values but are not about a master.
    private static final Set<String> GLOBAL_DIRECTIVES = Set.of("peers", "election-timeout", "create-cluster");

    /// The source of a value in the configuration.
    public enum Origin {
        /// A place that the sentinel has never written to.
        CONFIGURATION,

        /// This sentinel has written it.
        WRITTEN,

        /// An operator has changed it since the sentinel wrote the file.
        EDITED
    }

    /// Comparable, so that hash tables stay fast if a client chooses names with equal hash codes.
    private record Key(List<String> words) implements Comparable<Key> {
        static Key of(String... words) {
            return new Key(List.of(words));
        }

        /// The name of the user or master, if the line is about one.
        String userOrMasterName() {
            return words.getLast();
        }

        @Override
        public int compareTo(Key other) {
            return Arrays.compare(words.toArray(String[]::new), other.words.toArray(String[]::new));
        }
    }

    /// Everything that the lines about a master depend on.
    private record Master(Shard shard, Settings settings, List<List<String>> otherSentinelLines) {}

    private final @Nullable Path path;
    private final Set<Key> keysSetOutsideFile;

    /// The checksums that were in the file at the start.
    private final Set<String> valueChecksumsAtStartup;

    /// The values for each key that must be written, a list of words for each line.
    private final Map<Key, List<List<String>>> pendingLinesByKey = new LinkedHashMap<>();

    /// The masters whose lines must be removed, except for those in [#pendingLinesByKey].
    private final Set<String> removedMasters = new HashSet<>();

    private final Map<String, List<String>> checksumsByMaster = new LinkedHashMap<>();

    /// The keys that the file had when it was last read, and those that were then to be written.
    private final Set<Key> keysInFile = new HashSet<>();

    /// The length of the lines about masters, also of those that the file had at the start.
    private final Map<Key, Long> masterLineCharsByKey = new HashMap<>();

    /// The masters of the last state, by name. Most entries change only one, and the group waits while they are noted.
    private Map<String, Master> lastRecordedMastersByName = Map.of();

    private long masterLineChars;
    private long removalBytesSincePrune;

    /// Held while the file is written, so that callers who only note a change never wait for the disk.
    private final Object writeLock = new Object();

    private final AtomicLong writeRequestCount = new AtomicLong();

    /// How many calls of [#writeFile()] had begun before the last successful rewrite. Guarded by [#writeLock].
    private long writeRequestsFulfilled;

    SentinelRewrite(ConfigLines lines) {
        path = lines.mainFile();
        for (var line : lines.lines()) {
            var words = line.words();
            var key = keyOf(words);
            keysInFile.add(key);
            if (lines.isInMainFile(line) && isAboutMaster(key, key.userOrMasterName())) {
                long chars =
                        estimateLineChars(key, List.of(words.subList(key.words().size(), words.size())));
                masterLineCharsByKey.merge(key, chars, Long::sum);
                masterLineChars += chars;
            }
        }
        keysSetOutsideFile = lines.lines().stream()
                .filter(line -> !lines.isInMainFile(line))
                .map(line -> keyOf(line.words()))
                .collect(Collectors.toSet());
        valueChecksumsAtStartup = path == null ? Set.of() : readChecksums(path);
    }

    private static Set<String> readChecksums(Path file) {
        try {
            return readRegularFile(file).stream()
                    .filter(line -> line.startsWith(CHECKSUM_LINE_PREFIX))
                    .flatMap(line -> Stream.of(
                            line.substring(CHECKSUM_LINE_PREFIX.length()).split(" ", -1)))
                    .collect(Collectors.toUnmodifiableSet());
        } catch (IOException gone) {
            return Set.of();
        }
    }

    /// The file; null if the process was started without one.
    public @Nullable Path path() {
        return path;
    }

    /// The origin of the address in `sentinel monitor`.
    public Origin addressOrigin(String masterName, HostAndPort address) {
        return valueOrigin(masterName, MONITOR_KEYWORD, address.host() + " " + address.port());
    }

    /// The part of a master's configured settings that has this origin.
    public Settings settingsWithOrigin(MasterDirectives master, Origin origin) {
        if (master.address() == null) {
            return origin == Origin.CONFIGURATION ? master.settings() : Settings.getDefaultInstance();
        }
        var matchingSettings = Settings.newBuilder();
        for (var setting : MasterSetting.values()) {
            var value = setting.formatValue(master.settings());
            if (!value.isEmpty() && valueOrigin(master.name(), setting.directiveName(), value) == origin) {
                setting.parseInto(matchingSettings, value);
            }
        }
        return matchingSettings.build();
    }

    private Origin valueOrigin(String masterName, String directive, String value) {
        if (valueChecksumsAtStartup.isEmpty()
                || isSetOutsideFile(MONITOR_KEYWORD, masterName)
                || isSetOutsideFile(directive, masterName)) {
            return Origin.CONFIGURATION;
        }
        return valueChecksumsAtStartup.contains(checksum(masterName, directive, value))
                ? Origin.WRITTEN
                : Origin.EDITED;
    }

    private boolean isSetOutsideFile(String directive, String masterName) {
        return keysSetOutsideFile.contains(Key.of(SENTINEL_KEYWORD, directive, masterName));
    }

    private static String checksum(String masterName, String directive, String value) {
        var crc = new CRC32();
        crc.update(String.join("\0", masterName, directive, value).getBytes(StandardCharsets.UTF_8));
        return Long.toString(crc.getValue(), Character.MAX_RADIX);
    }

    /// Notes the line for a key, for the next [#writeFile()].
    ///
    /// @param values empty to remove the line
    public synchronized void setLine(List<String> keyWords, List<String> values) {
        setLines(keyWords, values.isEmpty() ? List.of() : List.of(values));
    }

    synchronized void setLines(List<String> keyWords, List<List<String>> lines) {
        var key = new Key(keyWords);
        if (keysSetOutsideFile.contains(key)) {
            return;
        }
        var previousLines = pendingLinesByKey.put(key, lines);
        if (lines.isEmpty() && !lines.equals(previousLines)) {
            countRemovalAndPrune(key.userOrMasterName());
        }
    }

    /// Keeps the notes from growing if clients add and remove ever new users or masters.
    private void countRemovalAndPrune(String name) {
        removalBytesSincePrune += 128 + 2L * name.length();
        if (removalBytesSincePrune > REMOVAL_BYTES_BEFORE_PRUNE) {
            removalBytesSincePrune = 0;
            pendingLinesByKey
                    .entrySet()
                    .removeIf(line -> line.getValue().isEmpty() && !keysInFile.contains(line.getKey()));
            removedMasters.retainAll(
                    keysInFile.stream().map(Key::userOrMasterName).collect(Collectors.toSet()));
        }
    }

    /// Notes that a master is no longer monitored. Its scripts and renamed commands stay, because they do not belong to
    /// the group.
    public synchronized void removeMaster(String masterName) {
        removedMasters.add(masterName);
        checksumsByMaster.remove(masterName);
        masterLineCharsByKey.keySet().removeIf(key -> isAboutMaster(key, masterName));
        masterLineChars = masterLineCharsByKey.values().stream()
                .mapToLong(Long::longValue)
                .sum();
        lastRecordedMastersByName = Map.of(); // lines that were too long may fit now
        pendingLinesByKey.keySet().removeIf(key -> isAboutMaster(key, masterName));
        countRemovalAndPrune(masterName);
    }

    /// Notes the monitored masters as they are now. A master that the state lacks keeps its lines, because the state
    /// may be incomplete. So does one whose lines would be invalid or too long: the Raft log still has it.
    ///
    /// @param ownSentinelId the id of this sentinel
    public synchronized void updateMasters(ControlState state, String ownSentinelId) {
        var otherSentinelLines = state.sentinels().stream()
                .filter(other ->
                        !other.getId().equals(ownSentinelId) && !other.getInNode() && isValidPort(other.getPort()))
                .map(other -> List.of(other.getHost(), Integer.toString(other.getPort()), other.getId()))
                .toList();
        var masters = new HashMap<String, Master>();
        for (var shard : state.shards()) {
            var settings = state.settingsOfShard(shard.name());
            // The settings follow the address in an entry of their own.
            if (belongsInFile(shard) && settings.getQuorum() > 0 && !isSetOutsideFile(MONITOR_KEYWORD, shard.name())) {
                var master = new Master(shard, settings, otherSentinelLines);
                masters.put(shard.name(), master);
                if (!master.equals(lastRecordedMastersByName.get(shard.name()))) {
                    updateMasterLines(shard, settings, otherSentinelLines);
                }
            }
        }
        lastRecordedMastersByName = masters;
    }

    private static boolean belongsInFile(Shard shard) {
        return shard.isStandalone()
                && !shard.name().equals(ControlState.ALL_SHARDS_NAME)
                && isValidPort(shard.master().getPort());
    }

    private static boolean isValidPort(int port) {
        return port > 0 && port <= StateLimits.PORT_MAX;
    }

    private void updateMasterLines(Shard shard, Settings settings, List<List<String>> otherSentinelLines) {
        var name = shard.name();
        var host = shard.master().getHost();
        var port = Integer.toString(shard.master().getPort());
        var checksums = new ArrayList<>(List.of(checksum(name, MONITOR_KEYWORD, host + " " + port)));
        var linesByDirective = new LinkedHashMap<String, List<List<String>>>();
        linesByDirective.put(MONITOR_KEYWORD, List.of(List.of(host, port, Integer.toString(settings.getQuorum()))));
        for (var setting : MasterSetting.values()) {
            var value = setting.formatValue(settings);
            boolean hasLine = !value.isEmpty() && setting != MasterSetting.QUORUM;
            linesByDirective.put(setting.directiveName(), hasLine ? List.of(List.of(value)) : List.of());
            if (!value.isEmpty() && !isSetOutsideFile(setting.directiveName(), name)) {
                checksums.add(checksum(name, setting.directiveName(), value));
            }
        }
        var replicaLines = shard.replicas().stream()
                .filter(replica -> isValidPort(replica.getPort()))
                .map(replica -> List.of(replica.getHost(), Integer.toString(replica.getPort())))
                .toList();
        linesByDirective.compute(
                "known-replica", (directive, _) -> linesOrPendingIfEmpty(directive, name, replicaLines));
        linesByDirective.compute(
                "known-sentinel", (directive, _) -> linesOrPendingIfEmpty(directive, name, otherSentinelLines));
        if (tryReserveMasterLineChars(name, linesByDirective)) {
            linesByDirective.forEach((directive, lines) -> setLines(List.of(SENTINEL_KEYWORD, directive, name), lines));
            checksumsByMaster.put(name, checksums);
        }
    }

    /// Keeps the present lines until the group has found something, because they are hints for finding it.
    private @Nullable List<List<String>> linesOrPendingIfEmpty(
            String directive, String masterName, List<List<String>> lines) {
        return lines.isEmpty() ? pendingLinesByKey.get(Key.of(SENTINEL_KEYWORD, directive, masterName)) : lines;
    }

    /// Returns false if the lines of a master do not fit.
    private boolean tryReserveMasterLineChars(String masterName, Map<String, List<List<String>>> linesByDirective) {
        var neededCharsByKey = new HashMap<Key, Long>();
        long totalChars = masterLineChars;
        for (var directive : linesByDirective.entrySet()) {
            var key = Key.of(SENTINEL_KEYWORD, directive.getKey(), masterName);
            long chars = estimateLineChars(key, directive.getValue());
            neededCharsByKey.put(key, chars);
            totalChars += chars - masterLineCharsByKey.getOrDefault(key, 0L);
        }
        if (totalChars > MASTER_LINE_CHARS_MAX) {
            return false;
        }
        masterLineChars = totalChars;
        masterLineCharsByKey.putAll(neededCharsByKey);
        return true;
    }

    /// The length of a key's lines. A key without lines counts as one, because it is noted, too.
    private static long estimateLineChars(Key key, List<List<String>> lines) {
        long valueChars = lines.stream()
                .flatMap(List::stream)
                .mapToLong(SentinelRewrite::escapedLengthMax)
                .sum();
        return (32 + escapedLengthMax(key.userOrMasterName())) * Math.max(1, lines.size()) + valueChars;
    }

    private static long escapedLengthMax(String word) {
        return word.length()
                + 3
                        * word.chars()
                                .filter(c -> c < ' ' || c > '~' || c == '"' || c == '\\')
                                .count();
    }

    /// Replaces the file, unless that would change nothing or there is no file. Concurrent callers share a rewrite.
    public void writeFile() throws IOException {
        if (path == null) {
            return;
        }
        long writeRequestNumber = writeRequestCount.incrementAndGet();
        synchronized (writeLock) {
            if (writeRequestNumber > writeRequestsFulfilled) {
                long requestsBeforeRewrite = writeRequestCount.get();
                rewriteIfChanged(path);
                writeRequestsFulfilled = requestsBeforeRewrite;
            }
        }
    }

    private void rewriteIfChanged(Path file) throws IOException {
        var oldLines = readRegularFile(file);
        var newLines = rewrittenLines(oldLines);
        if (newLines.equals(oldLines)) {
            return;
        }
        if (!Files.isWritable(file)) {
            throw new AccessDeniedException(file.toString());
        }
        ConfigRewrite.replaceFile(file, newLines);
    }

    /// Refuses what is not a regular file, because a pipe such as `/dev/stdin` cannot be read twice.
    private static List<String> readRegularFile(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file");
        }
        return ConfigRewrite.readLines(file);
    }

    private synchronized List<String> rewrittenLines(List<String> oldLines) {
        keysInFile.clear();
        pendingLinesByKey.forEach((key, lines) -> {
            if (!lines.isEmpty()) {
                keysInFile.add(key);
            }
        });
        var unwrittenLinesByKey = new LinkedHashMap<>(pendingLinesByKey);
        var newLines = new ArrayList<String>();
        for (var line : oldLines) {
            var words = line.strip().startsWith("#") ? null : ConfigWords.split(line);
            if (words == null || words.isEmpty()) {
                if (checksumsByMaster.isEmpty() || !line.startsWith(CHECKSUM_LINE_PREFIX)) {
                    newLines.add(line);
                }
                continue;
            }
            var key = keyOf(words);
            keysInFile.add(key);
            var values = unwrittenLinesByKey.remove(key);
            if (values != null) {
                boolean isLineUnchanged =
                        values.equals(List.of(words.subList(key.words().size(), words.size())));
                newLines.addAll(isLineUnchanged ? List.of(line) : formatLines(key, values));
            } else if (!pendingLinesByKey.containsKey(key)
                    && !(removedMasters.contains(key.userOrMasterName())
                            && isAboutMaster(key, key.userOrMasterName()))) {
                newLines.add(line);
            }
        }
        unwrittenLinesByKey.forEach((key, values) -> newLines.addAll(formatLines(key, values)));
        if (!checksumsByMaster.isEmpty()) {
            var checksums = new TreeSet<String>();
            checksumsByMaster.values().forEach(checksums::addAll);
            newLines.add(CHECKSUM_LINE_PREFIX + String.join(" ", checksums));
        }
        return newLines;
    }

    private static List<String> formatLines(Key key, List<List<String>> values) {
        return values.stream()
                .map(words -> Stream.concat(key.words().stream(), words.stream())
                        .map(ConfigWords::quoteIfNeeded)
                        .collect(Collectors.joining(" ")))
                .toList();
    }

    private static Key keyOf(List<String> words) {
        var name = Ascii.toLowerCase(words.getFirst());
        if (name.equals("user") && words.size() > 1) {
            // An environment variable has the name and the rules in one word.
            return Key.of(name, words.get(1).split(" ", 2)[0]);
        }
        if (!name.equals(SENTINEL_KEYWORD) || words.size() == 1) {
            return Key.of(name);
        }
        var directive = Ascii.toLowerCase(words.get(1)).replace("known-slave", "known-replica");
        return words.size() < 4 || GLOBAL_DIRECTIVES.contains(directive)
                ? Key.of(name, directive)
                : Key.of(name, directive, words.get(2));
    }

    private static boolean isAboutMaster(Key key, String masterName) {
        var words = key.words();
        return words.size() == 3
                && key.userOrMasterName().equals(masterName)
                && Script.of(words.get(1)).isEmpty()
                && !words.get(1).equals("rename-command");
    }
}
