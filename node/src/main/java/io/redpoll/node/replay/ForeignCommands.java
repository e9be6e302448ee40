package io.redpoll.node.replay;

import com.google.common.base.Ascii;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import java.util.BitSet;
import java.util.Set;

/// Recognizes the commands that Redis and Valkey write to an append-only file, and that a node cannot run as they are.
///
/// Each method takes the command's name and arguments, and their number.
final class ForeignCommands {
    private static final int NAME_BYTES_MAX = 32;

    /// The commands of the search module that change no key.
    private static final Set<String> INDEX_COMMANDS = Set.of(
            "ft.create",
            "ft._createifnx",
            "ft.alter",
            "ft._alterifnx",
            "ft.aliasadd",
            "ft._aliasaddifnx",
            "ft.aliasupdate",
            "ft.aliasdel",
            "ft._aliasdelifx",
            "ft.synupdate",
            "ft.dictadd",
            "ft.dictdel");

    /// With the option DD, these commands also delete the keys of the index.
    private static final Set<String> DROP_INDEX_COMMANDS = Set.of("ft.dropindex", "ft._dropindexifx");

    private ForeignCommands() {}

    /// Whether the command only notes the state of a slot migration, whose keys have commands of their own.
    static boolean isMigrationState(Slice[] arguments, int argumentCount) {
        return argumentCount > 1 && arguments[0].is("CLUSTER") && arguments[1].is("SYNCSLOTS");
    }

    /// Whether the command only defines or drops a search index.
    static boolean isIndexDefinition(Slice[] arguments, int argumentCount) {
        if (arguments[0].length() < 3 || arguments[0].at(2) != '.') {
            return false;
        }
        var name = Ascii.toLowerCase(arguments[0].prefixAsText(NAME_BYTES_MAX));
        return INDEX_COMMANDS.contains(name) || (argumentCount == 2 && DROP_INDEX_COMMANDS.contains(name));
    }

    /// Whether the command deletes all keys of some slots, in all databases.
    static boolean isSlotDeletion(Slice[] arguments, int argumentCount) {
        return argumentCount > 2
                && (arguments[0].is("TRIMSLOTS") || (arguments[0].is("CLUSTER") && arguments[1].is("FLUSHSLOT")));
    }

    /// The slots of `CLUSTER FLUSHSLOT slot` or `TRIMSLOTS RANGES count first last …`.
    ///
    /// @throws IllegalArgumentException if the arguments are invalid
    static BitSet deletedSlots(Slice[] arguments, int argumentCount) {
        var slots = new BitSet();
        if (arguments[0].is("CLUSTER")) {
            slots.set(parseSlot(arguments[2]));
            return slots;
        }
        if (!arguments[1].is("RANGES") || !arguments[2].isLong() || 2 * arguments[2].toLong() != argumentCount - 3) {
            throw new IllegalArgumentException("wrong arguments for 'trimslots'");
        }
        for (int i = 3; i < argumentCount; i += 2) {
            int first = parseSlot(arguments[i]);
            slots.set(first, Math.max(first, parseSlot(arguments[i + 1]) + 1));
        }
        return slots;
    }

    private static int parseSlot(Slice number) {
        if (!number.isLong() || number.toLong() < 0 || number.toLong() >= HashSlot.COUNT) {
            throw new IllegalArgumentException("'" + number.prefixAsText(NAME_BYTES_MAX) + "' is not a slot");
        }
        return (int) number.toLong();
    }
}
