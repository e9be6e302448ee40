package io.redpoll.sentinel.config;

import io.redpoll.platform.file.DurableFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The subdirectory of `dir` in which one sentinel keeps its data. It is locked until it is closed.
///
/// Redis Sentinel keeps nothing in `dir`, so its users let several sentinels share one, often `/tmp`. Each subdirectory
/// therefore records the port and the configuration file of its sentinel, which finds it again if one of the two
/// changes.
public final class DataDirectory implements AutoCloseable {
    private static final String NAME_PREFIX = "redpoll-sentinel-";
    private static final String OWNER_FILE_NAME = "sentinel.owner";
    private static final int STICKY_BIT = 0x200;

    private final Path path;
    private final FileChannel lockFileChannel;

    private DataDirectory(Path path, FileChannel lockFileChannel) {
        this.path = path;
        this.lockFileChannel = lockFileChannel;
    }

    /// Finds and locks the directory that this sentinel had before, or creates one.
    public static DataDirectory openAndLock(SentinelConfig config) throws IOException {
        var parent = findOrCreateWritableParent(config);
        var ownerPortAndConfigPath = List.of(
                Integer.toString(config.peerPort()),
                Objects.toString(config.configRewrite().path(), ""));
        for (var reusableDirectory : findReusableDirectories(parent, ownerPortAndConfigPath)) {
            var lockedDirectory = tryLock(reusableDirectory, ownerPortAndConfigPath);
            if (lockedDirectory != null) {
                return lockedDirectory;
            }
        }
        for (int nameSuffix = 1; ; nameSuffix++) {
            var path = parent.resolve(NAME_PREFIX + config.peerPort() + (nameSuffix == 1 ? "" : "-" + nameSuffix));
            var lockedDirectory = tryCreate(path) ? tryLock(path, ownerPortAndConfigPath) : null;
            if (lockedDirectory != null) {
                return lockedDirectory;
            }
        }
    }

    /// `dir`, or the directory of sentinel.conf if `dir` is read-only. Redis Sentinel writes only there.
    private static Path findOrCreateWritableParent(SentinelConfig config) throws IOException {
        var directory = config.directives().directory();
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory);
        }
        if (Files.isWritable(directory)) {
            return directory;
        }
        var configFile = config.configRewrite().path();
        var configDirectory = configFile == null ? null : configFile.getParent();
        if (configDirectory == null || !Files.isWritable(configDirectory)) {
            throw new IOException("Cannot write to " + directory + ": set dir to a directory for the sentinel's data");
        }
        return configDirectory;
    }

    /// The directories with the same port or the same file, the best match first.
    private static List<Path> findReusableDirectories(Path parent, List<String> ownerPortAndConfigPath)
            throws IOException {
        record Match(Path path, int score) {}
        var matches = new ArrayList<Match>();
        try (var directories = Files.newDirectoryStream(parent, NAME_PREFIX + "*")) {
            for (var directory : directories) {
                var recordedOwner = hasTrustedOwner(directory, parent) ? readOwnerRecord(directory) : List.<String>of();
                if (recordedOwner.size() == ownerPortAndConfigPath.size()) {
                    int score = (recordedOwner.getFirst().equals(ownerPortAndConfigPath.getFirst()) ? 2 : 0)
                            + (recordedOwner.getLast().equals(ownerPortAndConfigPath.getLast()) ? 1 : 0);
                    matches.add(new Match(directory, score));
                }
            }
        }
        return matches.stream()
                .filter(match -> match.score() > 0)
                .sorted(Comparator.comparingInt(Match::score).reversed().thenComparing(Match::path))
                .map(Match::path)
                .toList();
    }

    /// The port and the configuration file; empty if the directory has no readable record of them.
    private static List<String> readOwnerRecord(Path directory) throws IOException {
        var ownerFile = directory.resolve(OWNER_FILE_NAME);
        return Files.isReadable(ownerFile) ? Files.readAllLines(ownerFile) : List.of();
    }

    /// In a directory for all users, such as `/tmp`, another user could have prepared the subdirectory.
    private static boolean hasTrustedOwner(Path directory, Path parent) throws IOException {
        if (!(Files.getAttribute(parent, "unix:mode") instanceof Integer mode) || (mode & STICKY_BIT) == 0) {
            return true;
        }
        var ownTempFile = Files.createTempFile(parent, "redpoll", null);
        try {
            return Files.getOwner(ownTempFile).equals(Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS));
        } finally {
            Files.delete(ownTempFile);
        }
    }

    /// Returns false if the name is taken.
    private static boolean tryCreate(Path directory) throws IOException {
        try {
            Files.createDirectory(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            return true;
        } catch (FileAlreadyExistsException taken) {
            return false;
        }
    }

    /// Returns null if another sentinel uses the directory.
    private static @Nullable DataDirectory tryLock(Path directory, List<String> ownerPortAndConfigPath)
            throws IOException {
        var lockFileChannel = FileChannel.open(
                directory.resolve("sentinel.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        boolean isLocked;
        try {
            isLocked = lockFileChannel.tryLock() != null;
        } catch (OverlappingFileLockException inThisProcess) {
            isLocked = false;
        }
        if (!isLocked) {
            lockFileChannel.close();
            return null;
        }
        if (!readOwnerRecord(directory).equals(ownerPortAndConfigPath)) { // a start must succeed on a full disk
            var ownerFileContent = String.join("\n", ownerPortAndConfigPath) + "\n";
            DurableFile.write(directory.resolve(OWNER_FILE_NAME), ownerFileContent.getBytes(StandardCharsets.UTF_8));
            DurableFile.fsyncDirectoryOf(directory);
        }
        return new DataDirectory(directory, lockFileChannel);
    }

    public Path path() {
        return path;
    }

    @Override
    public void close() throws IOException {
        lockFileChannel.close();
    }
}
