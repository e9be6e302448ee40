package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Records that an operator has edited files of the log on purpose, so that a node loads them although their checksums
/// are wrong.
///
/// An accepted file is not changed. It gets a second file, `NAME.accepted`, with its length and checksum, so any
/// further change is refused again.
public final class AofEdits {
    private static final String ACCEPTED_SUFFIX = ".accepted";

    private AofEdits() {}

    /// Accepts the log as it is now. No node may be using it.
    ///
    /// @param baseSink reads the snapshot at the beginning of the log, if there is one
    /// @return the files that had changed; empty if none had
    /// @throws JournalException if nothing was accepted, because the files cannot be read as commands
    public static List<Path> acceptEditedFiles(JournalConfig config, Disk disk, CommandSink baseSink)
            throws IOException {
        var manifest = Manifest.readIgnoringChecksum(disk, config.appendDirectoryPath(), config.appendFileName());
        var walk = new AofWalk(disk, config, manifest, AofWalk.visitorFor(baseSink)).acceptingEditedFiles();
        walk.readAllFiles();
        var accepted = new ArrayList<>(walk.editedFiles());
        for (var file : accepted) {
            markAccepted(disk, file);
        }
        try {
            Manifest.read(disk, config.appendDirectoryPath(), config.appendFileName());
        } catch (JournalException wrongChecksum) {
            manifest.save(disk, config.appendDirectoryPath(), config.appendFileName());
            accepted.add(config.appendDirectoryPath().resolve(Manifest.fileNameFor(config.appendFileName())));
        }
        return accepted;
    }

    static void markAccepted(Disk disk, Path file) throws IOException {
        disk.replaceAtomically(acceptedMarkerPath(file), sizeAndCrcLine(disk, file));
    }

    static boolean isAccepted(Disk disk, Path file) throws IOException {
        return disk.exists(acceptedMarkerPath(file))
                && disk.readText(acceptedMarkerPath(file)).equals(sizeAndCrcLine(disk, file));
    }

    /// Called when a file of the log is deleted.
    static void deleteAcceptedMarker(Disk disk, Path file) throws IOException {
        if (disk.exists(acceptedMarkerPath(file))) {
            disk.delete(acceptedMarkerPath(file));
        }
    }

    private static Path acceptedMarkerPath(Path file) {
        return file.resolveSibling(file.getFileName() + ACCEPTED_SUFFIX);
    }

    private static String sizeAndCrcLine(Disk disk, Path file) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var bytes = disk.map(file, arena);
            int crc = new AnnotationChecksum()
                    .startAfter(0)
                    .add(bytes.address(), bytes.byteSize())
                    .value();
            return "bytes=" + bytes.byteSize() + " crc=" + AnnotationChecksum.toHex(crc) + "\n";
        }
    }

    /// What an operator can do about a file that is refused.
    static String repairAdvice(Path directory, String prefix) {
        return "Restore it from a copy, or let the node copy its data from another node. If you edited it on purpose, correct any invalid syntax and run `%s`."
                .formatted(acceptCommandLine(directory, prefix));
    }

    static String acceptCommandLine(Path directory, String prefix) {
        return "cluster-cli aof accept "
                + directory
                        .resolve(Manifest.fileNameFor(prefix))
                        .toAbsolutePath()
                        .normalize();
    }
}
