package io.redpoll.chaos.simulation;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The reply to a [ClientCommand]. A read is a transaction that reads one register and the end of every list.
///
/// @param value the value of the register; null if it has none
/// @param lastElements the last element of each list
record ClientReply(@Nullable String value, List<String> lastElements) {
    /// The reply to a write.
    static final ClientReply OK = new ClientReply(null, List.of());
}
