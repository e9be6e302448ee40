package io.redpoll.node.server;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;

/// INFO modules: always empty, because modules cannot be loaded.
public final class ModulesSection implements InfoSection {
    @Override
    public String title() {
        return "Modules";
    }

    @Override
    public void writeFields(InfoLines infoLines) {}
}
