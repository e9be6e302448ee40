package io.redpoll.node.recovery;

import io.redpoll.node.journal.Journal;
import io.redpoll.node.rdb.SavedPosition;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The journal positions in this node's RDB files: the one that was loaded, and the one to save. Safe for any thread.
final class RdbPositions {
    private final Journal journal;
    private final Supplier<String> owner;

    private volatile @Nullable SavedPosition loaded;

    /// @param owner returns this node's present [SavedPosition#owner()]
    RdbPositions(Journal journal, Supplier<String> owner) {
        this.journal = journal;
        this.owner = owner;
    }

    /// @param found null if the file has no position
    void noteLoaded(@Nullable SavedPosition found) {
        loaded = found;
    }

    /// The position in the file that was loaded; null if there is none, or if it is from another node or shard.
    @Nullable
    SavedPosition own() {
        var found = loaded;
        return found != null && found.owner().equals(owner.get()) ? found : null;
    }

    /// Continues the journal from the loaded position, so that neither this node nor its replicas need a full
    /// resynchronization.
    void continueJournal() {
        var found = own();
        if (found != null) {
            journal.resetTo(found.offset(), found.epochs());
            journal.activate();
        }
    }

    /// Whether the loaded file has become the base of a log, and nothing was written since.
    boolean isUnchangedBase() {
        return own() != null && journal.end() == 0 && journal.epochs().starts().isEmpty();
    }

    /// The position of the present data.
    SavedPosition current() {
        var base = own();
        return base != null && isUnchangedBase()
                ? base
                : new SavedPosition(owner.get(), journal.end(), journal.epochs());
    }
}
