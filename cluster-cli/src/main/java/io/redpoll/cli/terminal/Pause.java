package io.redpoll.cli.terminal;

import java.time.Duration;

/// The pause between two checks of something that is not ready yet.
public final class Pause {
    private Pause() {}

    public static void sleep(Duration duration) {
        try {
            Thread.sleep(duration);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new OperatorException("interrupted; the cluster finishes what this command has started");
        }
    }
}
