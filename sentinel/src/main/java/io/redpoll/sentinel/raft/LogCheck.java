package io.redpoll.sentinel.raft;

import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.MD5FileUtil;

/// Reads all files of a Raft member before it starts, to find a damaged one. Ratis itself ignores some kinds of damage,
/// and reports the others like any other failure of its start.
///
/// The entries, the snapshots and the peer id have checksums. The vote and the list of members have none, so they are
/// only checked for plausibility.
final class LogCheck {
    private final Path groupDirectory;

    /// The file that is being read.
    private Path fileBeingChecked;

    /// The last entry of the snapshot and of the segments so far.
    private TermIndex lastEntry = TermIndex.valueOf(0, -1);

    private boolean hasConfigurationEntry;

    private LogCheck(Path groupDirectory) {
        this.groupDirectory = groupDirectory;
        this.fileBeingChecked = groupDirectory;
    }

    /// The first file that is damaged or missing; empty if there is none.
    ///
    /// @param directory the Raft directory, which must have data
    /// @throws FileSystemException if a file cannot be opened, which says nothing about its content
    static Optional<Path> findDamagedFile(Path directory, Path peerIdFile) throws FileSystemException {
        var check = new LogCheck(new RaftDirectory(directory).groupDirectory());
        try {
            check.verifyChecksum(peerIdFile);
            check.verifySnapshots();
            check.verifySegments();
            check.verifyVoteFile();
            check.verifyMembersFile();
            return Optional.empty();
        } catch (FileSystemException unreadable) {
            throw unreadable;
        } catch (IOException | RuntimeException damaged) {
            return Optional.of(check.fileBeingChecked);
        }
    }

    /// A crash may have come between a file and its checksum, so a missing checksum is no damage.
    private void verifyChecksum(Path file) throws IOException {
        fileBeingChecked = file;
        requireIntact(Files.exists(fileBeingChecked));
        var storedChecksum = MD5FileUtil.readStoredMd5ForFile(fileBeingChecked.toFile());
        requireIntact(storedChecksum == null
                || storedChecksum.equals(MD5FileUtil.computeMd5ForFile(fileBeingChecked.toFile())));
    }

    /// Ratis may load either of the snapshots that it keeps.
    private void verifySnapshots() throws IOException {
        for (var snapshot : listSubdirectory("sm")) {
            if (SimpleStateMachineStorage.SNAPSHOT_REGEX
                    .matcher(String.valueOf(snapshot.getFileName()))
                    .matches()) {
                verifyChecksum(snapshot);
                advanceLastEntry(SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot.toFile()));
            }
        }
    }

    private void verifySegments() throws IOException {
        var segments = listSubdirectory("current").stream()
                .flatMap(path -> Optional.ofNullable(LogSegmentPath.matchLogSegment(path)).stream())
                .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                .toList();
        for (var segment : segments) {
            fileBeingChecked = segment.getPath();
            LogSegment.readSegmentFile(
                    fileBeingChecked.toFile(),
                    segment.getStartEnd(),
                    RaftMessages.ENTRY_SIZE_MAX,
                    CorruptionPolicy.EXCEPTION,
                    null,
                    entry -> {
                        requireIntact(entry.getIndex() <= lastEntry.getIndex() + 1);
                        advanceLastEntry(TermIndex.valueOf(entry));
                        hasConfigurationEntry |= entry.hasConfigurationEntry();
                    });
        }
    }

    private void advanceLastEntry(TermIndex entry) {
        lastEntry = entry.getIndex() > lastEntry.getIndex() ? entry : lastEntry;
    }

    /// The file is missing if the first start was interrupted.
    private void verifyVoteFile() throws IOException {
        fileBeingChecked = RaftDirectory.voteFile(groupDirectory);
        if (!Files.exists(fileBeingChecked)) {
            requireIntact(listSubdirectory("current").isEmpty());
            return;
        }
        var voteProperties = new Properties();
        try (var reader = Files.newBufferedReader(fileBeingChecked, StandardCharsets.UTF_8)) {
            voteProperties.load(reader);
        }
        requireIntact(voteProperties.containsKey("votedFor")
                && Long.parseLong(voteProperties.getProperty("term", "")) >= lastEntry.getTerm());
    }

    /// Ratis leaves the file empty on a full disk. It then takes the members from the log.
    private void verifyMembersFile() throws IOException {
        fileBeingChecked = RaftDirectory.membersFile(groupDirectory);
        if (Files.exists(fileBeingChecked) && (Files.size(fileBeingChecked) > 0 || !hasConfigurationEntry)) {
            var members = LogEntryProto.parseFrom(Files.readAllBytes(fileBeingChecked))
                    .getConfigurationEntry()
                    .getPeersList();
            requireIntact(!members.isEmpty());
            members.forEach(member ->
                    requireIntact(HostAndPort.parse(member.getAddress()).port() > 0));
        }
    }

    private List<Path> listSubdirectory(String name) throws IOException {
        if (!Files.isDirectory(groupDirectory.resolve(name))) {
            return List.of();
        }
        try (var files = Files.list(groupDirectory.resolve(name))) {
            return files.toList();
        }
    }

    private static void requireIntact(boolean isIntact) {
        if (!isIntact) {
            throw new IllegalStateException("the file is damaged");
        }
    }
}
