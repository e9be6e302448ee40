package io.redpoll.benchmarks;

import java.io.IOException;
import java.util.Arrays;
import java.util.SplittableRandom;

/// A client of a cluster that notices if a write is lost or applied twice, or if a key is missing.
///
/// Half of its commands read the [Dataset], and a quarter write to it. The others go through counters and lists that
/// only this client uses, so it knows the reply of each INCR and RPUSH in advance.
final class CountingClient implements SteadyLoad.Client {
    private static final int OWN_KEYS = 1000;

    private final ClusterConnection cluster;
    private final Dataset dataset;
    private final int number;
    private final SplittableRandom random;
    private long ownWrites;

    CountingClient(ClusterConnection cluster, Dataset dataset, int number) {
        this.cluster = cluster;
        this.dataset = dataset;
        this.number = number;
        this.random = new SplittableRandom(number);
    }

    @Override
    public void call() throws IOException {
        switch (random.nextInt(4)) {
            case 0 -> writeOwnKey();
            case 1 -> cluster.call(dataset.randomWrite(random));
            default -> {
                var read = dataset.randomRead(random);
                if (cluster.call(read) == null) {
                    throw new IOException(Arrays.toString(read) + " found no key");
                }
            }
        }
    }

    private void writeOwnKey() throws IOException {
        var key = "own:" + number + ":" + ownWrites % OWN_KEYS;
        Long expected = ownWrites / OWN_KEYS + 1;
        var reply = ownWrites % 2 == 0 ? cluster.call("INCR", key) : cluster.call("RPUSH", key, "element");
        if (!expected.equals(reply)) {
            throw new IOException("write " + expected + " of " + key + " was answered with " + reply);
        }
        ownWrites++;
    }
}
