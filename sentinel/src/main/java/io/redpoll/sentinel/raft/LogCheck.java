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
    private Path currentFile;

    /// The last entry of the snapshot and of the segments so far.
    private TermIndex lastEntry = TermIndex.valueOf(0, -1);

    private boolean hasMembersInLog;

    private LogCheck(Path groupDirectory) {
        this.groupDirectory = groupDirectory;
        this.currentFile = groupDirectory;
    }

    /// The first file that is damaged or missing; empty if there is none.
    ///
    /// @param directory the Raft directory, which must have data
    /// @throws FileSystemException if a file cannot be opened, which says nothing about its content
    static Optional<Path> findDamagedFile(Path directory, Path peerFile) throws FileSystemException {
        var check = new LogCheck(new RaftDirectory(directory).groupDirectory());
        try {
            check.verifyChecksum(peerFile);
            check.readSnapshots();
            check.readSegments();
            check.readVote();
            check.readMembers();
            return Optional.empty();
        } catch (FileSystemException unreadable) {
            throw unreadable;
        } catch (IOException | RuntimeException damaged) {
            return Optional.of(check.currentFile);
        }
    }

    /// A crash may have come between a file and its checksum, so a missing checksum is no damage.
    private void verifyChecksum(Path checked) throws IOException {
        currentFile = checked;
        requireIntact(Files.exists(currentFile));
        var stored = MD5FileUtil.readStoredMd5ForFile(currentFile.toFile());
        requireIntact(stored == null || stored.equals(MD5FileUtil.computeMd5ForFile(currentFile.toFile())));
    }

    /// Ratis may load either of the snapshots that it keeps.
    private void readSnapshots() throws IOException {
        for (var snapshot : listSubdirectory("sm")) {
            if (SimpleStateMachineStorage.SNAPSHOT_REGEX
                    .matcher(String.valueOf(snapshot.getFileName()))
                    .matches()) {
                verifyChecksum(snapshot);
                advanceLastEntry(SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot.toFile()));
            }
        }
    }

    private void readSegments() throws IOException {
        var segments = listSubdirectory("current").stream()
                .flatMap(path -> Optional.ofNullable(LogSegmentPath.matchLogSegment(path)).stream())
                .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                .toList();
        for (var segment : segments) {
            currentFile = segment.getPath();
            LogSegment.readSegmentFile(
                    currentFile.toFile(),
                    segment.getStartEnd(),
                    RaftMessages.ENTRY_SIZE_MAX,
                    CorruptionPolicy.EXCEPTION,
                    null,
                    entry -> {
                        requireIntact(entry.getIndex() <= lastEntry.getIndex() + 1);
                        advanceLastEntry(TermIndex.valueOf(entry));
                        hasMembersInLog |= entry.hasConfigurationEntry();
                    });
        }
    }

    private void advanceLastEntry(TermIndex entry) {
        lastEntry = entry.getIndex() > lastEntry.getIndex() ? entry : lastEntry;
    }

    /// The file is missing if the first start was interrupted.
    private void readVote() throws IOException {
        currentFile = RaftDirectory.voteFile(groupDirectory);
        if (!Files.exists(currentFile)) {
            requireIntact(listSubdirectory("current").isEmpty());
            return;
        }
        var vote = new Properties();
        try (var text = Files.newBufferedReader(currentFile, StandardCharsets.UTF_8)) {
            vote.load(text);
        }
        requireIntact(
                vote.containsKey("votedFor") && Long.parseLong(vote.getProperty("term", "")) >= lastEntry.getTerm());
    }

    /// Ratis leaves the file empty on a full disk. It then takes the members from the log.
    private void readMembers() throws IOException {
        currentFile = RaftDirectory.membersFile(groupDirectory);
        if (Files.exists(currentFile) && (Files.size(currentFile) > 0 || !hasMembersInLog)) {
            var members = LogEntryProto.parseFrom(Files.readAllBytes(currentFile))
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
