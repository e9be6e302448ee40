package io.redpoll.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.cli.terminal.OperatorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupSeriesTest {
    @TempDir
    Path path;

    private BackupSeries series(int day) {
        return new BackupSeries(path, 2, Instant.parse("2026-01-0" + day + "T03:00:00Z"));
    }

    private Path backUp(int day) {
        var series = series(day);
        var directory = new BackupDirectory(series.unfinishedDirectory());
        directory.create();
        directory.writeManifest(new BackupManifest(BackupManifest.FORMAT_VERSION, "x", "2026", 3, 1.5, List.of()));
        return series.renameToFinalName();
    }

    @Test
    void oldestBackupIsRemoved() {
        var first = backUp(1);
        var second = backUp(2);
        assertEquals(List.of(), series(2).removeExcessBackups());
        var third = backUp(3);
        assertEquals(path.resolve("2026-01-03T03-00-00Z"), third);
        assertEquals(List.of(first), series(3).removeExcessBackups());
        assertTrue(Files.notExists(first));
        assertTrue(Files.exists(second));
    }

    @Test
    void theNewBackupStaysIfTheClockWasSetBack() {
        var first = backUp(8);
        var second = backUp(9);
        var third = backUp(1);
        assertEquals(List.of(first), series(1).removeExcessBackups());
        var fourth = backUp(2);
        assertEquals(List.of(second), series(2).removeExcessBackups());
        assertTrue(Files.exists(third));
        assertTrue(Files.exists(fourth));
    }

    @Test
    void incompleteBackupsAreNeitherRemovedNorCounted() throws IOException {
        var withMore = backUp(1);
        Files.writeString(withMore.resolve("notes"), "before the move");
        var empty = Files.createDirectory(path.resolve("2026-01-02T03-00-00Z"));
        var unfinished = Files.createDirectory(path.resolve("2026-01-02T04-00-00Z.part"));
        var byHand = Files.move(backUp(3), path.resolve("monday"));
        backUp(4);
        backUp(5);
        assertEquals(List.of(), series(5).removeExcessBackups());
        for (var kept : List.of(withMore, empty, unfinished, byHand)) {
            assertTrue(Files.exists(kept), kept.toString());
        }
    }

    @Test
    void backupOfTheSameSecondIsRefused() {
        backUp(1);
        assertThrows(OperatorException.class, () -> backUp(1));
    }
}
