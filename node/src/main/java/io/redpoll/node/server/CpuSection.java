package io.redpoll.node.server;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.metrics.ProcessorTime;
import java.io.IOException;

/// INFO cpu: seconds of processor time, from [ProcessorTime].
public final class CpuSection implements InfoSection {
    private static final double MS_PER_SECOND = 1000;

    @Override
    public String title() {
        return "CPU";
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        ProcessorTime cpuTime;
        try {
            cpuTime = ProcessorTime.readCurrent();
        } catch (IOException e) {
            return;
        }
        infoLines
                .addField("used_cpu_sys", cpuTime.systemMs() / MS_PER_SECOND, 6)
                .addField("used_cpu_user", cpuTime.userMs() / MS_PER_SECOND, 6)
                .addField("used_cpu_sys_children", 0, 6)
                .addField("used_cpu_user_children", 0, 6)
                .addField("used_cpu_sys_main_thread", 0, 6)
                .addField("used_cpu_user_main_thread", 0, 6);
    }
}
