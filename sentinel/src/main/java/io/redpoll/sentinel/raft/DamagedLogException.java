package io.redpoll.sentinel.raft;

import java.io.IOException;

/// Each file of a Raft member is intact, but they contradict each other. Forged messages can cause that.
public final class DamagedLogException extends IOException {
    private static final long serialVersionUID = 1;

    DamagedLogException(String reason, Throwable cause) {
        super(reason, cause);
    }
}
