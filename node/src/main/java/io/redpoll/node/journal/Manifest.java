package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The list of files that make up the log, in the format of Redis 7: one line for each, in the order of their bytes.
///
/// ```text
/// #REDPOLL manifest crc=1a2b3c4d
/// file appendonly.aof.2.base.aof seq 2 type b
/// file appendonly.aof.5.incr.aof seq 5 type i
/// ```
///
/// The first line is a comment to Redis, and missing if Redis wrote the manifest. Its checksum is over itself up to
/// `crc=` and over all lines after it: a single flipped bit can turn an `i` into an `h`.
///
/// A file of type `h` (history) is not part of the log any more and will be removed.
///
/// @param baseFile the data before the first increment; null if there was none
/// @param incrementalFiles ascending
/// @param obsoleteFiles files that will be removed
public record Manifest(@Nullable Entry baseFile, List<Entry> incrementalFiles, List<Entry> obsoleteFiles) {
    static final Manifest EMPTY = new Manifest(null, List.of(), List.of());
    static final String TEMPORARY_PREFIX = "temp-";

    /// Room for 15,000 files with the longest names. With the pauses between unfinished rewrites, these take years.
    static final int FILE_BYTES_MAX = 4 << 20;

    private static final String HEADER_PREFIX = Annotation.LINE_PREFIX + "manifest ";
    private static final Pattern HEADER_PATTERN = Pattern.compile(HEADER_PREFIX + "crc=([0-9a-f]{8})\n");
    private static final Pattern ENTRY_PATTERN =
            Pattern.compile("file (?:\"([^\"\\\\]+)\"|([^\" ]+)) seq ([0-9]{1,18}) type ([bih])(?: .*)?");

    /// One file.
    public record Entry(String name, long sequence) {}

    boolean isEmpty() {
        return baseFile == null && incrementalFiles.isEmpty();
    }

    Entry nextIncrementalFile(String fileNamePrefix) {
        long sequence =
                incrementalFiles.isEmpty() ? 1 : incrementalFiles.getLast().sequence() + 1;
        return incrementWithSequence(fileNamePrefix, sequence);
    }

    static Entry incrementWithSequence(String fileNamePrefix, long sequence) {
        return new Entry(fileNamePrefix + "." + sequence + ".incr.aof", sequence);
    }

    Entry nextBaseFile(String fileNamePrefix, boolean isRdb) {
        long sequence = baseFile == null ? 1 : baseFile.sequence() + 1;
        return new Entry(fileNamePrefix + "." + sequence + (isRdb ? ".base.rdb" : ".base.aof"), sequence);
    }

    Manifest withIncrement(Entry entry) {
        var extendedFiles = new ArrayList<>(incrementalFiles);
        extendedFiles.add(entry);
        return new Manifest(baseFile, List.copyOf(extendedFiles), obsoleteFiles);
    }

    /// This manifest with a new base and the `keptIncrementalFiles` increments. All other files become history.
    Manifest withNewBase(Entry newBase, List<Entry> keptIncrementalFiles) {
        var newObsoleteFiles = new ArrayList<>(obsoleteFiles);
        if (baseFile != null) {
            newObsoleteFiles.add(baseFile);
        }
        for (var increment : incrementalFiles) {
            if (!keptIncrementalFiles.contains(increment)) {
                newObsoleteFiles.add(increment);
            }
        }
        return new Manifest(newBase, List.copyOf(keptIncrementalFiles), List.copyOf(newObsoleteFiles));
    }

    /// The log without the increments after `last`, which become history.
    Manifest upToIncrementalFile(Entry last) {
        int count = incrementalFiles.indexOf(last) + 1;
        var newObsoleteFiles = new ArrayList<>(obsoleteFiles);
        newObsoleteFiles.addAll(incrementalFiles.subList(count, incrementalFiles.size()));
        return new Manifest(baseFile, List.copyOf(incrementalFiles.subList(0, count)), List.copyOf(newObsoleteFiles));
    }

    static String fileNameFor(String fileNamePrefix) {
        return fileNamePrefix + ".manifest";
    }

    /// The manifest in `directory`; [#EMPTY] if there is none.
    static Manifest read(Disk disk, Path directory, String fileNamePrefix) throws IOException {
        return readFile(disk, directory.resolve(fileNameFor(fileNamePrefix)), fileNamePrefix, true);
    }

    /// The manifest of the log and the files that it names, if another server has written it; otherwise nothing.
    public static List<Path> listForeignFiles(Disk disk, JournalConfig config) throws IOException {
        var directory = config.aofDirectoryPath();
        var path = directory.resolve(fileNameFor(config.aofFileName()));
        if (!disk.exists(path) || disk.readText(path).startsWith(HEADER_PREFIX)) {
            return List.of();
        }
        var manifest = read(disk, directory, config.aofFileName());
        var entries = Stream.concat(Stream.ofNullable(manifest.baseFile), manifest.incrementalFiles.stream());
        return Stream.concat(entries.map(entry -> directory.resolve(entry.name())), Stream.of(path))
                .toList();
    }

    /// Like [#read], but the checksum may be wrong.
    static Manifest readIgnoringChecksum(Disk disk, Path directory, String fileNamePrefix) throws IOException {
        return readFile(disk, directory.resolve(fileNameFor(fileNamePrefix)), fileNamePrefix, false);
    }

    static Manifest readFile(Disk disk, Path path, String fileNamePrefix, boolean comparesChecksum) throws IOException {
        if (!disk.exists(path)) {
            return EMPTY;
        }
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            if (mapped.byteSize() > FILE_BYTES_MAX) {
                throw new JournalException("%s is larger than %d bytes.".formatted(path, FILE_BYTES_MAX));
            }
            byte[] bytes = mapped.toArray(ValueLayout.JAVA_BYTE);
            verifyHeader(path, new String(bytes, StandardCharsets.ISO_8859_1), comparesChecksum);
            return parse(path, new String(bytes, StandardCharsets.UTF_8));
        } catch (JournalException damaged) {
            throw new JournalException(
                    damaged.getMessage() + " " + AofEdits.repairAdvice(path.resolveSibling(""), fileNamePrefix));
        }
    }

    /// @param latin1Text one character for each byte of the file
    private static void verifyHeader(Path path, String latin1Text, boolean comparesChecksum) throws JournalException {
        var headerMatcher = HEADER_PATTERN.matcher(latin1Text);
        if (!headerMatcher.lookingAt()) {
            // If its line feed is damaged, the first line is a comment that hides the first file.
            if (Annotation.looksLikeAnnotation(latin1Text.lines().findFirst().orElse(""))) {
                throw damagedLineError(path, 1, "is not \"" + HEADER_PREFIX + "crc=CHECKSUM\"");
            }
        } else if (comparesChecksum
                && !headerMatcher.group(1).equals(checksumOf(latin1Text.substring(headerMatcher.end())))) {
            throw damagedLineError(path, 1, "has a checksum that does not match the other lines");
        }
    }

    private static String checksumOf(String lines) {
        return AnnotationChecksum.toHex(new AnnotationChecksum()
                .resetChainedTo(0)
                .add(HEADER_PREFIX)
                .add(lines)
                .value());
    }

    static Manifest parse(Path path, String text) throws JournalException {
        Entry base = null;
        var increments = new ArrayList<Entry>();
        var obsoleteFiles = new ArrayList<Entry>();
        int lineNumber = 0;
        for (var line : text.lines().toList()) {
            lineNumber++;
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            var match = ENTRY_PATTERN.matcher(line);
            if (!match.matches()) {
                throw damagedLineError(path, lineNumber, "is not \"file NAME seq NUMBER type b|i|h\"");
            }
            var name = match.group(1) != null ? match.group(1) : match.group(2);
            if (name.indexOf('/') >= 0) {
                throw damagedLineError(path, lineNumber, "names a file outside the directory");
            }
            var entry = new Entry(name, Long.parseLong(match.group(3)));
            switch (match.group(4)) {
                case "b" -> {
                    if (base != null) {
                        throw damagedLineError(path, lineNumber, "names a second base");
                    }
                    base = entry;
                }
                case "i" -> {
                    if (!increments.isEmpty() && increments.getLast().sequence() >= entry.sequence()) {
                        throw damagedLineError(path, lineNumber, "has a sequence number that does not ascend");
                    }
                    increments.add(entry);
                }
                default -> obsoleteFiles.add(entry);
            }
        }
        return new Manifest(base, List.copyOf(increments), List.copyOf(obsoleteFiles));
    }

    private static JournalException damagedLineError(Path path, int line, String problem) {
        return new JournalException("%s: line %d %s.".formatted(path, line, problem));
    }

    String toFileText() {
        var text = new StringBuilder();
        if (baseFile != null) {
            appendEntryLine(text, baseFile, 'b');
        }
        obsoleteFiles.forEach(entry -> appendEntryLine(text, entry, 'h'));
        incrementalFiles.forEach(entry -> appendEntryLine(text, entry, 'i'));
        var checksum =
                checksumOf(new String(text.toString().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1));
        return text.insert(0, HEADER_PREFIX + "crc=" + checksum + "\n").toString();
    }

    private static void appendEntryLine(StringBuilder text, Entry entry, char type) {
        var name = entry.name().indexOf(' ') < 0 ? entry.name() : '"' + entry.name() + '"';
        text.append("file ").append(name).append(" seq ").append(entry.sequence());
        text.append(" type ").append(type).append('\n');
    }

    /// Replaces the manifest in `directory`: atomic, and durable when this returns.
    void save(Disk disk, Path directory, String fileNamePrefix) throws IOException {
        disk.replaceAtomically(directory.resolve(fileNameFor(fileNamePrefix)), toFileText());
    }

    /// Deletes the history files, and then removes their lines from the manifest.
    Manifest deleteObsoleteFiles(Disk disk, Path directory, String fileNamePrefix) throws IOException {
        if (obsoleteFiles.isEmpty()) {
            return this;
        }
        for (var entry : obsoleteFiles) {
            disk.delete(directory.resolve(entry.name()));
            AofEdits.deleteAcceptedMarker(disk, directory.resolve(entry.name()));
        }
        var cleanedManifest = new Manifest(baseFile, incrementalFiles, List.of());
        try {
            cleanedManifest.save(disk, directory, fileNamePrefix);
        } catch (DiskFullException full) {
            // The file lists deleted files until the next save, as after a crash at this point.
        }
        return cleanedManifest;
    }

    /// Whether a file is an increment, with its final or its temporary name.
    static boolean isIncrementalFile(Path file) {
        return String.valueOf(file.getFileName()).endsWith(".incr.aof");
    }
}
