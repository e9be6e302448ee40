package io.redpoll.sentinel.raft;

import io.redpoll.platform.file.DurableFile;
import io.redpoll.platform.file.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.MD5FileUtil;

/// The files in which a member keeps its part of the [ControlGroup]: Raft's log and snapshots, and the member's id.
/// Only [#hasData()] may be called while the member runs.
public record RaftDirectory(Path path) {
    /// The file with the peer id. It is next to the Raft directory, because that directory must contain only Raft's own
    /// files.
    private static final String PEER_ID_FILE_NAME = "sentinel.peer";

    public boolean hasData() {
        return Files.isDirectory(groupDirectory());
    }

    /// The directory in which Ratis keeps its files.
    Path groupDirectory() {
        return path.resolve(RaftIds.GROUP_ID.getUuid().toString());
    }

    /// Creates the directory for a new member.
    void create(String peerId) throws IOException {
        PrivateFiles.createDirectories(path);
        var file = peerIdFile();
        DurableFile.write(file, (peerId + "\n").getBytes(StandardCharsets.UTF_8));
        MD5FileUtil.saveMD5File(file.toFile(), MD5FileUtil.computeMd5ForFile(file.toFile()));
    }

    String peerId() throws IOException {
        return Files.readString(peerIdFile()).strip();
    }

    private Path peerIdFile() {
        return path.resolveSibling(PEER_ID_FILE_NAME);
    }

    /// Replaces the file with the vote if it is empty, as Ratis leaves it on a full disk. The new file has a vote for
    /// the member itself, so the member cannot vote a second time in that term.
    ///
    /// @param term the latest term that the member has seen
    void rewriteVoteFileIfEmpty(long term) throws IOException {
        var file = voteFile(groupDirectory());
        if (Files.exists(file) && Files.size(file) == 0) {
            DurableFile.write(
                    file, ("term=" + term + "\nvotedFor=" + peerId() + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    /// Ratis renames the directory of the snapshots before it puts a received one in its place. This undoes the first
    /// step if the second one did not follow.
    void restoreSnapshotDirectory() throws IOException {
        var snapshotDirectory = groupDirectory().resolve("sm");
        if (!hasData() || !Files.notExists(snapshotDirectory)) {
            return;
        }
        try (var files = Files.list(groupDirectory())) {
            var newestTempDirectory = files.filter(
                            file -> String.valueOf(file.getFileName()).startsWith("sm.tmp"))
                    .max(Comparator.naturalOrder());
            if (newestTempDirectory.isPresent()) {
                Files.move(newestTempDirectory.get(), snapshotDirectory);
            } else {
                Files.createDirectory(snapshotDirectory);
            }
        }
    }

    static Path voteFile(Path groupDirectory) {
        return groupDirectory.resolve("current").resolve("raft-meta");
    }

    static Path membersFile(Path groupDirectory) {
        return groupDirectory.resolve("current").resolve("raft-meta.conf");
    }

    /// Moves the data out of the way if one of its files is damaged. This sentinel then starts like one that has lost
    /// its disk.
    ///
    /// @return a line for the log; empty if nothing is damaged
    public Optional<String> quarantineIfDamaged() throws IOException {
        restoreSnapshotDirectory();
        var damagedFile = hasData() ? LogCheck.findDamagedFile(path, peerIdFile()) : Optional.<Path>empty();
        if (damagedFile.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(quarantine("The Raft log is damaged at " + damagedFile.get()));
    }

    /// @throws IOException if a file is damaged, or cannot be read
    void requireIntact() throws IOException {
        var damagedFile = LogCheck.findDamagedFile(path, peerIdFile());
        if (damagedFile.isPresent()) {
            throw new IOException("cannot read " + damagedFile.get());
        }
    }

    /// Moves the data out of the way, and returns a line for the log.
    public String quarantine(String reason) throws IOException {
        var quarantinePath = path.resolveSibling(path.getFileName() + ".damaged");
        FileUtils.deleteFully(quarantinePath);
        Files.move(path, quarantinePath);
        DurableFile.fsyncDirectoryOf(path);
        return reason + ". This sentinel has moved it to " + quarantinePath
                + ", and starts as a new member. Check the disk";
    }

    /// Deletes the data of a group. The directory is renamed first, so that a crash leaves no part of a log.
    public void delete() throws IOException {
        var trashPath = path.resolveSibling(path.getFileName() + ".dropped");
        FileUtils.deleteFully(trashPath);
        if (Files.exists(path)) {
            Files.move(path, trashPath);
            DurableFile.fsyncDirectoryOf(path);
            FileUtils.deleteFully(trashPath);
        }
    }
}
