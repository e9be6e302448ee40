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
    private static final String PEER_FILE = "sentinel.peer";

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
        var file = peerFile();
        DurableFile.write(file, (peerId + "\n").getBytes(StandardCharsets.UTF_8));
        MD5FileUtil.saveMD5File(file.toFile(), MD5FileUtil.computeMd5ForFile(file.toFile()));
    }

    String peerId() throws IOException {
        return Files.readString(peerFile()).strip();
    }

    private Path peerFile() {
        return path.resolveSibling(PEER_FILE);
    }

    /// Replaces the file with the vote if it is empty, as Ratis leaves it on a full disk. The new file has a vote for
    /// the member itself, so the member cannot vote a second time in that term.
    ///
    /// @param term the latest term that the member has seen
    void restoreEmptyVote(long term) throws IOException {
        var file = voteFile(groupDirectory());
        if (Files.exists(file) && Files.size(file) == 0) {
            DurableFile.write(
                    file, ("term=" + term + "\nvotedFor=" + peerId() + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    /// Ratis renames the directory of the snapshots before it puts a received one in its place. This undoes the first
    /// step if the second one did not follow.
    void restoreSnapshots() throws IOException {
        var snapshots = groupDirectory().resolve("sm");
        if (!hasData() || !Files.notExists(snapshots)) {
            return;
        }
        try (var files = Files.list(groupDirectory())) {
            var renamed = files.filter(
                            file -> String.valueOf(file.getFileName()).startsWith("sm.tmp"))
                    .max(Comparator.naturalOrder());
            if (renamed.isPresent()) {
                Files.move(renamed.get(), snapshots);
            } else {
                Files.createDirectory(snapshots);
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
    public Optional<String> setAsideIfDamaged() throws IOException {
        restoreSnapshots();
        var damaged = hasData() ? LogCheck.findDamagedFile(path, peerFile()) : Optional.<Path>empty();
        if (damaged.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(setAside("The Raft log is damaged at " + damaged.get()));
    }

    /// @throws IOException if a file is damaged, or cannot be read
    void requireIntact() throws IOException {
        var damaged = LogCheck.findDamagedFile(path, peerFile());
        if (damaged.isPresent()) {
            throw new IOException("cannot read " + damaged.get());
        }
    }

    /// Moves the data out of the way, and returns a line for the log.
    public String setAside(String reason) throws IOException {
        var aside = path.resolveSibling(path.getFileName() + ".damaged");
        FileUtils.deleteFully(aside);
        Files.move(path, aside);
        DurableFile.fsyncDirectoryOf(path);
        return reason + ". This sentinel has moved it to " + aside + ", and starts as a new member. Check the disk";
    }

    /// Deletes the data of a group. The directory is renamed first, so that a crash leaves no part of a log.
    public void delete() throws IOException {
        var dropped = path.resolveSibling(path.getFileName() + ".dropped");
        FileUtils.deleteFully(dropped);
        if (Files.exists(path)) {
            Files.move(path, dropped);
            DurableFile.fsyncDirectoryOf(path);
            FileUtils.deleteFully(dropped);
        }
    }
}
