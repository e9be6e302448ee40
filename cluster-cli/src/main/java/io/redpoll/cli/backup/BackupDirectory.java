package io.redpoll.cli.backup;

import io.redpoll.cli.files.RdbContents;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.rdb.RdbFile;
import io.redpoll.platform.file.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Set;
import java.util.function.IntPredicate;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/// A backup's files: an RDB file for each shard and, written last, the manifest. A file gets its name only when it is
/// complete and on disk.
final class BackupDirectory {
    static final String MANIFEST_FILE = "manifest.json";
    private static final String UNFINISHED_SUFFIX = ".part";
    private static final int CHUNK_BYTES = 1 << 20;
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    private final Path path;

    BackupDirectory(Path path) {
        this.path = path;
    }

    /// The content of a file.
    record Contents(long keyCount, int libraryCount) {}

    /// Creates the directory, or uses an empty one.
    void create() {
        try {
            PrivateFiles.createDirectories(path);
            try (var files = Files.list(path)) {
                if (files.findAny().isPresent()) {
                    throw new OperatorException(path + " is not empty: a backup needs an empty directory");
                }
            }
        } catch (IOException e) {
            throw toOperatorException("cannot be made", e);
        }
    }

    Path filePath(String name) {
        return path.resolve(name);
    }

    /// Opens a temporary file, which [#commitTempFile(String, FileChannel)] renames.
    FileChannel openTempFile(String name) throws IOException {
        return PrivateFiles.open(
                path.resolve(name + UNFINISHED_SUFFIX), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    void commitTempFile(String name, FileChannel file) throws IOException {
        file.force(true);
        Files.move(path.resolve(name + UNFINISHED_SUFFIX), path.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        try (var directory = FileChannel.open(path)) {
            directory.force(true);
        }
    }

    /// Completes the backup by writing its manifest.
    void writeManifest(BackupManifest manifest) {
        try (var file = openTempFile(MANIFEST_FILE)) {
            var jsonBytes =
                    ByteBuffer.wrap(MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(manifest));
            while (jsonBytes.hasRemaining()) {
                file.write(jsonBytes);
            }
            commitTempFile(MANIFEST_FILE, file);
        } catch (IOException e) {
            throw toOperatorException("cannot be written", e);
        }
    }

    /// Removes all files. The manifest is removed first, so that a partly removed backup does not look complete.
    void removeFiles() {
        try (var files = Files.list(path)) {
            Files.deleteIfExists(path.resolve(MANIFEST_FILE));
            for (var file : files.toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw toOperatorException("has files that cannot be removed", e);
        }
    }

    /// @throws OperatorException if there is no complete backup, or if its format is newer
    BackupManifest readManifest() {
        var file = path.resolve(MANIFEST_FILE);
        if (!Files.exists(file)) {
            throw new OperatorException(path + " holds no complete backup: there is no " + MANIFEST_FILE);
        }
        try {
            var jsonTree = MAPPER.readTree(file.toFile());
            if (!jsonTree.isObject()) {
                throw new IOException("it is not a JSON object");
            }
            for (var shard : jsonTree.path("shards")) {
                if (shard instanceof ObjectNode fields && !fields.has("copies")) {
                    fields.put("copies", ""); // left out if there are none, and by earlier versions
                }
            }
            var manifest = MAPPER.treeToValue(jsonTree, BackupManifest.class);
            if (manifest.format() != BackupManifest.FORMAT_VERSION) {
                throw new OperatorException("%s has format %d, and this tool knows %d"
                        .formatted(file, manifest.format(), BackupManifest.FORMAT_VERSION));
            }
            return manifest;
        } catch (IOException | JacksonException e) {
            throw toOperatorException("has a damaged " + MANIFEST_FILE, e);
        }
    }

    /// Reads a shard's whole file from disk and compares it with the manifest.
    ///
    /// @throws OperatorException if they differ
    void verifyShardFile(BackupManifest.Shard shard) {
        if (!shard.file().matches("[A-Za-z0-9._-]+")) {
            throw new OperatorException(
                    path + " has a damaged " + MANIFEST_FILE + ": it names a file '" + shard.file() + "'");
        }
        if (!sha256OfFile(shard.file()).equals(shard.sha256())) {
            throw new OperatorException(
                    filePath(shard.file()) + " is damaged: its SHA-256 is not that of the manifest");
        }
        var actualContents = countContents(shard.file());
        if (!actualContents.equals(new Contents(shard.keys(), shard.libraries()))) {
            throw new OperatorException("%s holds %d keys and %d libraries, and should hold %d and %d"
                    .formatted(
                            filePath(shard.file()),
                            actualContents.keyCount,
                            actualContents.libraryCount,
                            shard.keys(),
                            shard.libraries()));
        }
    }

    String sha256OfFile(String fileName) {
        var digest = newSha256Digest();
        var chunk = ByteBuffer.allocate(CHUNK_BYTES);
        try (var file = FileChannel.open(path.resolve(fileName))) {
            while (file.read(chunk.clear()) >= 0) {
                digest.update(chunk.flip());
            }
        } catch (IOException e) {
            throw toOperatorException("cannot be read", e);
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    static MessageDigest newSha256Digest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /// Counts the content of a file, which also checks the checksum in the file.
    Contents countContents(String fileName) {
        var contentCounter = new RdbContents();
        readRdbFile(fileName, contentCounter);
        if (!Set.of(0).containsAll(contentCounter.databaseNumbers())) {
            throw new OperatorException("the backup has keys in databases " + contentCounter.databaseNumbers()
                    + ", and a cluster has only database 0");
        }
        return new Contents(contentCounter.keyCount(), contentCounter.libraryCount());
    }

    /// Passes the functions and keys of a shard to a visitor, without its copies of other shards' keys. These may
    /// be old or deleted.
    ///
    /// @param isSlotWanted selects the slots whose keys the visitor gets
    void readShard(BackupManifest.Shard shard, IntPredicate isSlotWanted, RdbFile.Visitor visitor) {
        var slotsWithCopiedKeys = shard.slotsWithCopiedKeys();
        readRdbFile(shard.file(), new RdbFile.Visitor() {
            @Override
            public void onFunctionLibrary(byte[] text) {
                visitor.onFunctionLibrary(text);
            }

            @Override
            public void onEntry(RdbFile.Entry entry) {
                if (!slotsWithCopiedKeys.get(entry.slot()) && isSlotWanted.test(entry.slot())) {
                    visitor.onEntry(entry);
                }
            }
        });
    }

    /// Passes the content of a file to a visitor.
    void readRdbFile(String name, RdbFile.Visitor visitor) {
        try (var file = new RdbFile(path.resolve(name))) {
            file.read(visitor);
        } catch (IOException e) {
            throw new OperatorException(String.valueOf(e.getMessage()));
        }
    }

    private OperatorException toOperatorException(String problem, Exception e) {
        return new OperatorException("%s %s: %s".formatted(path, problem, e.getMessage()));
    }
}
