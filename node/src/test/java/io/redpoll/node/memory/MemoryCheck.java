package io.redpoll.node.memory;

import io.redpoll.platform.bytes.Memory;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Checks every access to off-heap memory in all tests. JUnit finds it by `META-INF/services`, and creates it before
/// the first test.
public final class MemoryCheck implements AfterEachCallback {
    private static final LiveBlocks BLOCKS = new LiveBlocks();

    static {
        Memory.setChecker(BLOCKS);
    }

    /// An invalid access on another thread fails the test, too.
    @Override
    public void afterEach(ExtensionContext context) {
        var wrong = BLOCKS.takeFirst();
        if (wrong != null) {
            throw new AssertionError("wrong access to off-heap memory: " + wrong.getMessage(), wrong);
        }
    }
}
