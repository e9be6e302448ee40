package io.redpoll.node.dispatch;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Writes whose journal record differs from the request. [ModelNode#close()] checks that a replay gives the same data.
class JournalReplayTest {
    @ParameterizedTest
    @CsvSource({
        "INCRBYFLOAT k 0.5, $1.5",
        "SET k 2 KEEPTTL, +OK",
        "SET k 2 XX GET KEEPTTL, $1",
        "MSETEX 1 k 2 KEEPTTL, :1"
    })
    void replayKeepsExpiryTimes(String command, String reply) {
        try (var node = new ModelNode()) {
            node.expect("+OK", "SET", "k", "1", "PX", 5000);
            node.expect(reply, (Object[]) command.split(" ", -1));
            node.expect(":5000", "PTTL", "k");
        }
    }

    @Test
    void transactionThatSwitchesDatabasesAndBackIsReplayed() {
        try (var node = new ModelNode()) {
            node.expect("+OK", "MULTI");
            node.expect("+QUEUED", "SET", "first", "1");
            node.expect("+QUEUED", "SELECT", 1);
            node.expect("+QUEUED", "SET", "first", "2");
            node.expect("+QUEUED", "DEL", "first");
            node.expect("+QUEUED", "SELECT", 0);
            node.expect("+QUEUED", "SET", "last", "3");
            node.expect("[+OK, +OK, +OK, :1, +OK, +OK]", "EXEC");
        }
    }
}
