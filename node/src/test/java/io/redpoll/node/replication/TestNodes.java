package io.redpoll.node.replication;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// The running nodes of a test. As an extension, it stops them before JUnit deletes their directories.
final class TestNodes implements AfterEachCallback {
    private final Supplier<Path> directory;
    private final List<TestNode> running = new ArrayList<>();

    /// @param directory the test's temporary directory, which JUnit sets after it has created the test
    TestNodes(Supplier<Path> directory) {
        this.directory = directory;
    }

    /// @param name the node's subdirectory
    /// @param words directives in the format of the command line
    TestNode start(String name, int port, String... words) {
        var node = new TestNode(directory.get().resolve(name), port, words);
        running.add(node);
        return node;
    }

    void stop(TestNode node) {
        running.remove(node);
        node.close();
    }

    @Override
    public void afterEach(ExtensionContext context) {
        running.forEach(TestNode::close);
    }
}
