package io.redpoll.node.server;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.TextReply;
import io.redpoll.node.config.Dialect;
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
    public void replyWithRequestedSections(Call call) {
        call.requireArgumentsFitHeap(1);
        var sectionNames = new HashSet<String>();
        for (int i = 1; i < call.count(); i++) {
            sectionNames.add(call.at(i).toString());
        }
        var reported = call.reportedDialect();
        TextReply.send(
                call,
                text -> writeSections(
                        sectionNames,
                        call.dialect(),
                        line -> text.rawBytes(reported.brand((line + "\r\n").getBytes(StandardCharsets.UTF_8)))));
    }

    /// The lines of `INFO everything`, with the sections and names of the default dialect.
    public Stream<String> linesOfAllSections() {
        var lines = Stream.<String>builder();
        writeSections(Set.of("everything"), Dialect.COMMON, lines);
        return lines.build();
    }

    /// Writes the sections with these names, which are not case-sensitive. Unknown names are ignored.
    ///
    /// @param sectionNames section titles, `default`, `all` or `everything`; no name means `default`
    private void writeSections(Set<String> sectionNames, Dialect dialect, Consumer<String> lineConsumer) {
        var lowerCaseNames = new TreeSet<String>();
        for (var name : sectionNames) {
            lowerCaseNames.add(Ascii.toLowerCase(name));
        }
        boolean showsAllSections = lowerCaseNames.contains("all") || lowerCaseNames.contains("everything");
        boolean showsDefaultSections = sectionNames.isEmpty() || lowerCaseNames.contains("default");
        var layout = InfoLayout.of(dialect);
        var lines = new InfoLines(line -> layout.writeLine(line, lineConsumer));
        for (var section : sections) {
            if (layout.has(section)
                    && (showsAllSections
                            || (showsDefaultSections && layout.showsByDefault(section))
                            || lowerCaseNames.contains(section.name()))) {
                section.writeFields(lines.beginSection(section.title()));
                layout.addedLines(section).forEach(lineConsumer);
            }
        }
    }
}
