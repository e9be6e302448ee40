package io.redpoll.node.security;

import io.redpoll.node.error.CommandException;
import io.redpoll.platform.file.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The file that `aclfile` names: one line `user NAME RULE …` for each user.
public final class AclFile {
    private final Path path;

    public AclFile(Path path) {
        this.path = path;
    }

    /// Returns the name and the rules of each line.
    ///
    /// @throws CommandException with the first line that is not valid
    public List<List<String>> readUserLines() throws IOException {
        var userLines = new ArrayList<List<String>>();
        var lines = Files.readAllLines(path, StandardCharsets.ISO_8859_1);
        for (int i = 0; i < lines.size(); i++) {
            var line = lines.get(i).strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            var words = List.of(line.split("\\s+"));
            if (words.size() < 2 || !words.getFirst().equals("user")) {
                throw unusableFileError((i + 1) + ": should start with user keyword, followed by the username");
            }
            userLines.add(words.subList(1, words.size()));
        }
        return userLines;
    }

    /// An error that says why the file cannot be used.
    CommandException unusableFileError(String reason) {
        return CommandException.error(path + ":" + reason
                + ". WARNING: ACL errors detected, no change to the previously active ACL rules was performed");
    }

    /// Replaces the file by one that describes the users.
    void write(List<AclUser> users) throws IOException {
        if (users.stream().anyMatch(user -> user.name().isEmpty())) {
            throw new IOException("a user with an empty name could not be loaded again");
        }
        var text = users.stream().map(user -> user + "\n").collect(Collectors.joining());
        DurableFile.write(path, text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
