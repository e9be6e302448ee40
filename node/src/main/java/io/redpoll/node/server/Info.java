package io.redpoll.node.server;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.TextReply;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The reply of INFO: the sections of all packages, in Redis's order.
public final class Info {
    private final List<InfoSection> sections;

    /// @param sections the sections, in the order in which the reply lists them
    public Info(List<InfoSection> sections) {
        this.sections = List.copyOf(sections);
    }

    /// Replies with the text of the sections that a call of INFO names.
    public void reply(Call call) {
        call.requireArgumentsFitHeap(1);
        var names = new HashSet<String>();
        for (int i = 1; i < call.count(); i++) {
            names.add(call.at(i).toString());
        }
        TextReply.send(
                call, text -> write(names, line -> text.rawBytes((line + "\r\n").getBytes(StandardCharsets.UTF_8))));
    }

    /// The lines of `INFO everything`.
    public Stream<String> linesOfAllSections() {
        var lines = Stream.<String>builder();
        write(Set.of("everything"), lines);
        return lines.build();
    }

    /// Writes the sections with these names, which are not case-sensitive. Unknown names are ignored.
    ///
    /// @param names section titles, `default`, `all` or `everything`; no name means `default`
    private void write(Set<String> names, Consumer<String> output) {
        var wanted = new TreeSet<String>();
        for (var name : names) {
            wanted.add(Ascii.toLowerCase(name));
        }
        boolean all = wanted.contains("all") || wanted.contains("everything");
        boolean defaults = names.isEmpty() || wanted.contains("default");
        var lines = new InfoLines(output);
        for (var section : sections) {
            if (all
                    || (defaults && section.isShownByDefault())
                    || wanted.contains(Ascii.toLowerCase(section.title()))) {
                section.writeFields(lines.beginSection(section.title()));
            }
        }
    }
}
