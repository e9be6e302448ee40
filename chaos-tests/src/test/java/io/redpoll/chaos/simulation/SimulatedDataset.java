package io.redpoll.chaos.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The data of a simulated node: registers and lists, changed by SET and RPUSH commands in RESP format.
final class SimulatedDataset {
    private static final String LINE_END = "\r\n";

    private final Map<String, String> registers = new TreeMap<>();
    private final Map<String, List<String>> lists = new TreeMap<>();

    static String command(String name, String key, String value) {
        var text = new StringBuilder("*3").append(LINE_END);
        for (var word : List.of(name, key, value)) {
            text.append('$').append(word.length()).append(LINE_END).append(word).append(LINE_END);
        }
        return text.toString();
    }

    /// Runs commands one after the other.
    void runAll(String commands) {
        var lines = commands.split(LINE_END, -1);
        for (int at = 0; at + 6 < lines.length; at += 7) {
            run(lines[at + 2], lines[at + 4], lines[at + 6]);
        }
    }

    void run(String name, String key, String value) {
        if (name.equals("SET")) {
            registers.put(key, value);
        } else {
            lists.computeIfAbsent(key, any -> new ArrayList<>()).add(value);
        }
    }

    /// The commands that rebuild this data.
    String snapshot() {
        var text = new StringBuilder();
        registers.forEach((key, value) -> text.append(command("SET", key, value)));
        lists.forEach((key, values) -> values.forEach(value -> text.append(command("RPUSH", key, value))));
        return text.toString();
    }

    ClientReply read(String register) {
        return new ClientReply(
                registers.get(register),
                lists.values().stream().map(List::getLast).toList());
    }

    Map<String, List<String>> lists() {
        return lists;
    }

    int size() {
        return registers.size() + lists.size();
    }
}
