package io.redpoll.node.persistence;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Manifest;
import io.redpoll.node.rdb.RdbHeader;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Keeps the data files that another server has left in `dir`, so that the operator can go back to it.
///
/// The next save or rewrite replaces these files, in a format that the other server may be unable to read, and without
/// the data of its modules. Hard links are enough to keep them, because a node writes no data into such a file.
record OriginalFiles(Disk disk, JournalConfig config, Path rdbPath) {
    private static final Logger LOG = Logger.getLogger(OriginalFiles.class.getName());
    private static final String DIRECTORY_NAME = "before-redpoll";

    /// The disk needs room for the files that replace the originals, for the next ones, and for growth.
    private static final int FREE_BYTES_PER_KEPT_BYTE = 3;

    /// Links the files into [#DIRECTORY_NAME], and only logs a failure. Called after the load, before the first write.
    void keepOrWarn() {
        try {
            keep();
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "Cannot keep the previous server''s files, which the next save or rewrite replaces: {0}",
                    ErrorText.of(e));
        }
    }

    private void keep() throws IOException {
        var rdbFiles = isForeignRdb() ? List.of(rdbPath) : List.<Path>of();
        var logFiles = Manifest.listForeignFiles(disk, config); // also if the log is off: CONFIG SET may turn it on
        var all = new ArrayList<>(rdbFiles);
        all.addAll(logFiles);
        if (all.isEmpty()) {
            return;
        }
        requireRoomBesides(all);
        var directory = config.dataDirectory().resolve(DIRECTORY_NAME);
        linkInto(directory, rdbFiles);
        linkInto(directory.resolve(config.aofDirectoryName()), logFiles);
        LOG.log(
                Level.INFO,
                "The previous server''s files are kept in {0}. Delete that directory if you will not go back",
                directory);
    }

    private boolean isForeignRdb() throws IOException {
        if (!disk.exists(rdbPath)) {
            return false;
        }
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(rdbPath, arena);
            return RdbHeader.isFromOtherServer(mapped.address(), mapped.byteSize());
        }
    }

    private void requireRoomBesides(List<Path> files) throws IOException {
        long neededBytes = 0;
        for (var file : files) {
            neededBytes += FREE_BYTES_PER_KEPT_BYTE * disk.size(file);
        }
        try (var space = disk.openReservedSpace(config.dataDirectory())) {
            if (space.freeBytes() < neededBytes) {
                throw new IOException("the disk has less than " + neededBytes + " free bytes");
            }
        }
    }

    private void linkInto(Path directory, List<Path> files) throws IOException {
        if (files.isEmpty()) {
            return;
        }
        disk.createDirectories(directory);
        for (var file : files) {
            var link = directory.resolve(file.getFileName());
            disk.delete(link);
            disk.link(file, link);
        }
        disk.syncDirectory(directory);
    }
}
