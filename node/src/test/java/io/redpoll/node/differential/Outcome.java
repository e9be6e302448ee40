package io.redpoll.node.differential;

import io.redpoll.testing.Reply;
import java.util.List;
import java.util.Map;

/// Everything that is observed of one server in one step.
///
/// @param answers the replies to the step's commands, and then to the commands of the clients that were blocked
/// @param events the keyspace notifications, in the order in which they arrived
/// @param data all keys of all databases after the step, as [DataReader] describes them
record Outcome(List<Answer> answers, List<Event> events, Map<KeyState, Reply> data) {
    /// @param luaType the type of the reply in a script; empty if the step does not ask for it
    record Answer(Command command, Reply reply, String luaType) {
        Answer(Command command, Reply reply) {
            this(command, reply, "");
        }
    }

    record KeyState(String database, String name) {
        @Override
        public String toString() {
            return name + "@" + database;
        }
    }

    record Event(String name, KeyState key) {
        @Override
        public String toString() {
            return name + " " + key;
        }
    }
}
