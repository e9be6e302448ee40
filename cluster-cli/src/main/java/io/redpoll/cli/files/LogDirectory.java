package io.redpoll.cli.files;

import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The directory of an append-only file of several parts, found by its manifest.
final class LogDirectory {
    private static final String MANIFEST_SUFFIX = ".manifest";

    private LogDirectory() {}

    /// @param path the manifest, the directory that it is in, or the data directory with `appendonlydir`
    /// @throws OperatorException if there is no manifest, or more than one
    static JournalConfig findConfig(Path path) {
        if (Files.isRegularFile(path) && path.toString().endsWith(MANIFEST_SUFFIX)) {
            return configFromManifest(path);
        }
        var manifests = listManifests(path);
        if (manifests.isEmpty()) {
            manifests = listManifests(JournalConfig.defaults(path).aofDirectoryPath());
        }
        if (manifests.size() != 1) {
            throw new OperatorException("%s has %s: name the manifest of an append-only file, or its directory"
                    .formatted(path, manifests.isEmpty() ? "no *" + MANIFEST_SUFFIX : "several *" + MANIFEST_SUFFIX));
        }
        return configFromManifest(manifests.getFirst());
    }

    /// The append-only file of Redis 6 or older that a node would load; null if there is none.
    ///
    /// @param path that file, or its directory
    static @Nullable Path findSingleFile(Path path) {
        if (Files.isRegularFile(path)) {
            return listManifests(path.resolveSibling("")).isEmpty() ? path : null;
        }
        var defaults = JournalConfig.defaults(path);
        var file = path.resolve(defaults.aofFileName());
        boolean hasManifest = !listManifests(path).isEmpty()
                || !listManifests(defaults.aofDirectoryPath()).isEmpty();
        return !hasManifest && Files.isRegularFile(file) ? file : null;
    }

    static JournalConfig configForSingleFile(Path file) {
        return configFromManifest(file.resolveSibling(file.getFileName() + MANIFEST_SUFFIX));
    }

    private static JournalConfig configFromManifest(Path manifest) {
        var absoluteManifest = manifest.toAbsolutePath().normalize();
        var appendDirectory = absoluteManifest.getParent();
        var dataDirectory = appendDirectory == null ? null : appendDirectory.getParent();
        if (appendDirectory == null || dataDirectory == null) {
            throw new OperatorException(manifest + " must not be in the root directory");
        }
        var name = absoluteManifest.getFileName().toString();
        return JournalConfig.defaults(
                dataDirectory,
                appendDirectory.getFileName().toString(),
                name.substring(0, name.length() - MANIFEST_SUFFIX.length()));
    }

    private static List<Path> listManifests(Path directory) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(MANIFEST_SUFFIX))
                    .filter(Files::isRegularFile)
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new OperatorException("%s cannot be read: %s".formatted(directory, e.getMessage()));
        }
    }
}
