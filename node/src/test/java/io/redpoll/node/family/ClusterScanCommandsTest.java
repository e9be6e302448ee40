package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcriptOfOurs;
import static io.redpoll.node.Transcript.transcriptWith;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The expected replies are those of Valkey 9.1.2, except for the tags and numbers in cursors.
class ClusterScanCommandsTest {
    @Test
    void everyKeyIsFoundOnce() throws IOException {
        try (var node = cluster();
                var peer = new RespClient(node.port())) {
            var expected = new TreeSet<String>();
            for (int i = 0; i < 3000; i++) {
                var key = i % 3 == 0 ? "{one}" + i : "key" + i;
                peer.ask("SET " + key + " v");
                expected.add("$" + key);
            }
            assertEquals(expected, scan(peer, ""));
            expected.removeIf(key -> !key.startsWith("${one}"));
            assertEquals(
                    expected,
                    scan(peer, " SLOT " + peer.ask("CLUSTER KEYSLOT one").substring(1)));
            assertEquals(expected, scan(peer, " MATCH {one}* COUNT 200 TYPE string"));
        }
    }

    private static Set<String> scan(RespClient peer, String options) throws IOException {
        var found = new TreeSet<String>();
        var cursor = "0";
        do {
            var reply = peer.ask("CLUSTERSCAN " + cursor + options);
            int end = reply.indexOf(", [");
            cursor = reply.substring(2, end);
            var keys = reply.substring(end + 3, reply.length() - 2);
            int before = found.size();
            var names = keys.isEmpty() ? new String[0] : keys.split(", ", -1);
            found.addAll(Arrays.asList(names));
            assertEquals(before + names.length, found.size(), "a key was returned twice");
        } while (!cursor.equals("0"));
        return found;
    }

    private static Node cluster(String... options) throws IOException {
        var all = Arrays.copyOf(options, options.length + 2);
        all[options.length] = "--cluster-enabled";
        all[options.length + 1] = "yes";
        var node = TestServers.start(all);
        transcriptWith(node, """
                > CLUSTER ADDSLOTSRANGE 0 16383
                < +OK
                """);
        return node;
    }

    @Test
    void wrongCursorsAndOptionsAreErrors() throws IOException {
        transcriptOfOurs("""
                > CLUSTERSCAN 0
                < -ERR This instance has cluster support disabled
                > CLUSTER FLUSHSLOT 0
                < -ERR This instance has cluster support disabled
                """);
        try (var node = cluster()) {
            transcriptWith(node, """
                    > CLUSTERSCAN x
                    < -ERR Invalid cursor
                    > CLUSTERSCAN 0-{06S}-x
                    < -ERR Invalid cursor
                    > CLUSTERSCAN 0-{06S}--1
                    < -ERR Invalid cursor
                    > CLUSTERSCAN 0-{06S}-0
                    < [$0, []]
                    > CLUSTERSCAN 0-{06S}-0 SLOT 5
                    < -ERR Cursor slot mismatch with SLOT argument
                    > CLUSTERSCAN 0 SLOT 16384
                    < -ERR Invalid or out of range slot
                    > CLUSTERSCAN 0 SLOT 1 SLOT 1
                    < -ERR SLOT option can only be specified once
                    > CLUSTERSCAN 0 COUNT 0
                    < -ERR syntax error
                    > CLUSTER FLUSHSLOT x
                    < -ERR Invalid or out of range slot
                    > CLUSTER FLUSHSLOT 1 NOW
                    < -ERR syntax error
                    """);
        }
    }

    @Test
    void flushslotDeletesKeysPermanently(@TempDir Path directory) throws IOException {
        var options = new String[] {"--dir", directory.toString(), "--appendonly", "yes"};
        try (var node = cluster(options)) {
            transcriptWith(node, """
                    > MSET {a}1 x {a}2 y a z
                    < +OK
                    > SET b 1
                    < +OK
                    > CLUSTER FLUSHSLOT 15495 SYNC
                    < +OK
                    > KEYS *
                    < [$b]
                    > MSET {a}1 x {a}2 y a z
                    < +OK
                    > MULTI
                    < +OK
                    > CLUSTER FLUSHSLOT 15495
                    < +QUEUED
                    > EXEC
                    < [+OK]
                    > SET a 1
                    < +OK
                    > EVAL "return redis.call('CLUSTER', 'FLUSHSLOT', '15495')" 0
                    < +OK
                    > CLUSTERSCAN 0-{a}-0 SLOT 15495
                    < [$0, []]
                    """);
        }
        try (var node =
                TestServers.start("--dir", directory.toString(), "--appendonly", "yes", "--cluster-enabled", "yes")) {
            transcriptWith(node, """
                    > KEYS *
                    < [$b]
                    """);
        }
    }

    @Test
    void flushslotDeletesKeysWithLongNames() throws IOException {
        try (var node = cluster();
                var peer = new RespClient(node.port())) {
            for (int i = 0; i < 20; i++) {
                assertEquals("+OK", peer.ask("SET {one}" + i + "k".repeat(100_000) + " v"));
            }
            assertEquals(
                    "+OK",
                    peer.ask("CLUSTER FLUSHSLOT "
                            + peer.ask("CLUSTER KEYSLOT one").substring(1)));
            assertEquals(":0", peer.ask("DBSIZE"));
        }
    }
}
