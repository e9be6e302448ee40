package io.redpoll.node.server;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.session.Sessions;

/// INFO threads: the clients, reads and writes of all event loops together.
public final class ThreadsSection implements InfoSection {
    private final Sessions sessions;

    public ThreadsSection(Sessions sessions) {
        this.sessions = sessions;
    }

    @Override
    public String title() {
        return "Threads";
    }

    @Override
    public void writeFields(InfoLines to) {
        to.addField(
                "io_thread_0",
                "clients=" + sessions.count() + ",reads=" + sessions.socketReadCount() + ",writes="
                        + sessions.socketWriteCount());
    }
}
