package io.redpoll.platform.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/// Creates files and directories for secrets and data, which other users of the machine must not read.
///
/// The mode is set at the creation, so the umask can only restrict it further. What exists keeps its mode, because an
/// operator may have chosen it.
public final class PrivateFiles {
    /// Mode 600.
    public static final Set<PosixFilePermission> OWNER_ONLY = Set.copyOf(PosixFilePermissions.fromString("rw-------"));

    /// Mode 640.
    public static final Set<PosixFilePermission> OWNER_AND_GROUP =
            Set.copyOf(PosixFilePermissions.fromString("rw-r-----"));

    private PrivateFiles() {}

    /// Opens a file. If that creates the file, its mode is 600.
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), PosixFilePermissions.asFileAttribute(OWNER_ONLY));
    }

    /// Creates an empty file that will be renamed to `replacedFile`, with the mode of that file. Opens it for
    /// writing.
    ///
    /// @param permissionsIfNew applies if `replacedFile` does not exist
    public static FileChannel createReplacement(Path file, Path replacedFile, Set<PosixFilePermission> permissionsIfNew)
            throws IOException {
        var permissions = Files.exists(replacedFile) ? Files.getPosixFilePermissions(replacedFile) : permissionsIfNew;
        Files.deleteIfExists(file);
        return FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(permissions));
    }

    /// Creates a directory and its missing parents with mode 700.
    public static void createDirectories(Path directory) throws IOException {
        Files.createDirectories(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /// Sets mode 600 on the files in a directory, for files that a library has created.
    public static void restrictFilesToOwner(Path directory) throws IOException {
        try (var files = Files.newDirectoryStream(directory, Files::isRegularFile)) {
            for (var file : files) {
                try {
                    if (!Files.getPosixFilePermissions(file).equals(OWNER_ONLY)) {
                        Files.setPosixFilePermissions(file, OWNER_ONLY);
                    }
                } catch (NoSuchFileException e) {
                    // The library has renamed or deleted it meanwhile.
                }
            }
        }
    }
}
