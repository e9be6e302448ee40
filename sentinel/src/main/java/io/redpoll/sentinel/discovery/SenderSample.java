package io.redpoll.sentinel.discovery;

import io.redpoll.sentinel.raft.Peer;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// A random sample of the senders of hello messages. Safe for any thread.
///
/// It keeps the senders with the lowest hashes, under a seed that changes with each sample. So each sender has the same
/// chance, however often and however late the others send.
final class SenderSample {
    static final int SENDERS_MAX = 32;

    private final RandomGenerator random;
    private final NavigableMap<Long, Peer> sendersByHash = new TreeMap<>();
    private long hashSeed;

    SenderSample(RandomGenerator random) {
        this.random = random;
        hashSeed = random.nextLong();
    }

    synchronized void add(Peer sender) {
        var idAndAddress = sender.id() + " " + sender.address();
        long hash = hashSeed;
        for (int i = 0; i < idAndAddress.length(); i++) {
            hash = new SplittableRandom(hash + idAndAddress.charAt(i)).nextLong();
        }
        sendersByHash.put(hash, sender);
        if (sendersByHash.size() > SENDERS_MAX) {
            sendersByHash.pollLastEntry();
        }
    }

    /// Senders since the last call, in random order.
    synchronized List<Peer> drain() {
        var sampledSenders = List.copyOf(sendersByHash.values());
        sendersByHash.clear();
        hashSeed = random.nextLong();
        return sampledSenders;
    }
}
