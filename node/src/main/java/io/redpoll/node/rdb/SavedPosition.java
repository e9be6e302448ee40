package io.redpoll.node.rdb;

import io.redpoll.node.journal.EpochTable;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/// The journal position up to which an RDB file contains the data. A node without an append-only file continues from
/// there after a restart, and so do its replicas.
///
/// It is stored in the field `redpoll-position` of the file, which other servers ignore:
///
/// ```text
/// node's id/shard's id   position   epoch:position:coordinator …
/// ```
///
/// @param nodeAndShardId the node that wrote the file, and its shard then; the position is meaningless for any other
/// @param epochs the epochs of the journal up to the offset
public record SavedPosition(String nodeAndShardId, long journalOffset, EpochTable epochs) {
    public static final String AUX_FIELD_NAME = "redpoll-position";

    private static final String LOSSY_SUFFIX = "/lossy";

    /// This position for a file in a format that may lack a part of the data. It shows the age of the file, but has
    /// another owner, so that no journal continues from it.
    public SavedPosition asLossy() {
        return nodeAndShardId.endsWith(LOSSY_SUFFIX)
                ? this
                : new SavedPosition(nodeAndShardId + LOSSY_SUFFIX, journalOffset, epochs);
    }

    /// Whether this owner has written the file, lossy or not.
    public boolean isWrittenByNodeAndShard(String nodeAndShard) {
        return nodeAndShardId.equals(nodeAndShard) || nodeAndShardId.equals(nodeAndShard + LOSSY_SUFFIX);
    }

    public String toAuxValue() {
        var text = new StringBuilder(nodeAndShardId + " " + journalOffset);
        for (var start : epochs.epochStarts()) {
            text.append(' ')
                    .append(start.epoch())
                    .append(':')
                    .append(start.offset())
                    .append(':')
                    .append(URLEncoder.encode(start.coordinator(), StandardCharsets.UTF_8));
        }
        return text.toString();
    }

    /// Returns null if the text is damaged, because the data can be used without the position.
    static @Nullable SavedPosition parse(String text) {
        try {
            var words = text.split(" ", 2 + EpochTable.EPOCHS_MAX);
            var epochStarts = new ArrayList<EpochTable.Start>();
            for (int i = 2; i < words.length; i++) {
                var parts = words[i].split(":", 3);
                epochStarts.add(new EpochTable.Start(
                        Long.parseLong(parts[0]),
                        Long.parseLong(parts[1]),
                        URLDecoder.decode(parts[2], StandardCharsets.UTF_8)));
            }
            long journalOffset = Long.parseLong(words[1]);
            boolean isValid = !epochStarts.isEmpty()
                    && journalOffset >= epochStarts.getLast().offset()
                    && epochStarts.stream()
                            .allMatch(start -> EpochTable.isStorable(start.epoch(), start.coordinator()));
            return isValid ? new SavedPosition(words[0], journalOffset, EpochTable.of(epochStarts)) : null;
        } catch (IllegalArgumentException | IndexOutOfBoundsException damaged) {
            return null;
        }
    }
}
