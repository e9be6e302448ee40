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
    private static final String ACCEPTED_EDIT_MARKER_SUFFIX = ".accepted";

    private AofEdits() {}

    /// Accepts the log as it is now. No node may be using it.
    ///
    /// @param baseSink reads the snapshot at the beginning of the log, if there is one
    /// @return the files that had changed; empty if none had
    /// @throws JournalException if nothing was accepted, because the files cannot be read as commands
    public static List<Path> acceptEditedFiles(JournalConfig config, Disk disk, CommandSink baseSink)
            throws IOException {
        var manifest = Manifest.readIgnoringChecksum(disk, config.aofDirectoryPath(), config.aofFileName());
        var aofReader = new AofWalk(disk, config, manifest, AofWalk.visitorFor(baseSink)).acceptingEditedFiles();
        aofReader.readAllFiles();
        var acceptedFiles = new ArrayList<>(aofReader.externallyEditedFiles());
        for (var file : acceptedFiles) {
            writeAcceptedEditMarker(disk, file);
        }
        try {
            Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName());
        } catch (JournalException wrongChecksum) {
            manifest.save(disk, config.aofDirectoryPath(), config.aofFileName());
            acceptedFiles.add(config.aofDirectoryPath().resolve(Manifest.fileNameFor(config.aofFileName())));
        }
        return acceptedFiles;
    }

    static void writeAcceptedEditMarker(Disk disk, Path file) throws IOException {
        disk.replaceAtomically(acceptedMarkerPath(file), sizeAndCrcLine(disk, file));
    }

    static boolean isEditAccepted(Disk disk, Path file) throws IOException {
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
        return file.resolveSibling(file.getFileName() + ACCEPTED_EDIT_MARKER_SUFFIX);
    }

    private static String sizeAndCrcLine(Disk disk, Path file) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var mappedFile = disk.map(file, arena);
            int crc = new AnnotationChecksum()
                    .resetChainedTo(0)
                    .add(mappedFile.address(), mappedFile.byteSize())
                    .value();
            return "bytes=" + mappedFile.byteSize() + " crc=" + AnnotationChecksum.toHex(crc) + "\n";
        }
    }

    /// What an operator can do about a file that is refused.
    static String repairAdvice(Path directory, String fileNamePrefix) {
        return "Restore it from a copy, or let the node copy its data from another node. If you edited it on purpose, correct any invalid syntax and run `%s`."
                .formatted(acceptCommandLine(directory, fileNamePrefix));
    }

    static String acceptCommandLine(Path directory, String fileNamePrefix) {
        return "cluster-cli aof accept "
                + directory
                        .resolve(Manifest.fileNameFor(fileNamePrefix))
                        .toAbsolutePath()
                        .normalize();
    }
}
