package io.redpoll.sentinel.script;

import io.redpoll.sentinel.config.LocalSettings;
import io.redpoll.sentinel.config.Script;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/// Queues the scripts of a master for its events, with the arguments that Redis Sentinel passes.
///
/// @param isLeader whether this sentinel leads the group, and so runs the failovers
public record EventScripts(LocalSettings settings, ScriptQueue queue, BooleanSupplier isLeader)
        implements BiConsumer<String, String> {
    private static final String SWITCH_MASTER_EVENT = "+switch-master";

    /// The events that Redis logs below the level `warning`, for which it runs no script.
    private static final Set<String> EVENTS_WITHOUT_SCRIPTS = Set.of("+slave", "+slave-reconf-sent", "+sentinel");

    @Override
    public void accept(String event, String message) {
        var words = List.of(message.split(" ", -1));
        var masterName = masterName(event, words);
        if (masterName.isEmpty() || EVENTS_WITHOUT_SCRIPTS.contains(event)) {
            return;
        }
        settings.scriptPath(masterName.get(), Script.NOTIFICATION)
                .ifPresent(path -> queue.add(List.of(path, event, message)));
        if (event.equals(SWITCH_MASTER_EVENT)) {
            settings.scriptPath(masterName.get(), Script.CLIENT_RECONFIG).ifPresent(path -> {
                var role = isLeader.getAsBoolean() ? "leader" : "observer";
                var arguments = new ArrayList<>(List.of(path, masterName.get(), role, "start"));
                arguments.addAll(words.subList(1, words.size()));
                queue.add(arguments);
            });
        }
    }

    /// The name of the master that an event is about.
    private static Optional<String> masterName(String event, List<String> words) {
        int nameIndex;
        if (event.equals(SWITCH_MASTER_EVENT)) {
            nameIndex = 0;
        } else if (event.equals("+new-epoch") || words.getFirst().equals("master")) {
            nameIndex = 1;
        } else {
            nameIndex = words.contains("@") ? words.indexOf("@") + 1 : words.size();
        }
        return nameIndex < words.size() ? Optional.of(words.get(nameIndex)) : Optional.empty();
    }
}
