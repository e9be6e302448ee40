package io.redpoll.cli.importing;

import io.redpoll.cli.cluster.KeySender;
import io.redpoll.cli.cluster.TargetMasters;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.node.rdb.RdbFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Copies the data of one master of the source to the target: an RDB file, then the commands after it.
final class SourceImport implements AutoCloseable {
    private static final int CONNECTIONS = 4;

    private final SourceLink link;
    private final BitSet slots;
    private final TargetMasters target;
    private final Credentials credentials;
    private final SkippedData leftOut;
    private final AtomicLong keys;
    private volatile long end = Long.MAX_VALUE;
    private volatile @Nullable CommandReplay stream;

    /// @param slots the slots of the master; its keys in other slots are ignored
    /// @param keys counts the keys that were sent
    SourceImport(
            SourceLink link,
            BitSet slots,
            TargetMasters target,
            Credentials credentials,
            SkippedData leftOut,
            AtomicLong keys) {
        this.link = link;
        this.slots = slots;
        this.target = target;
        this.credentials = credentials;
        this.leftOut = leftOut;
        this.keys = keys;
    }

    /// Copies the present data.
    ///
    /// @return the RDB file with that data
    Path copy(boolean isFollowed) {
        link.requestSnapshot();
        var file = link.receiveSnapshot();
        if (isFollowed) {
            link.follow();
        }
        try (var tasks = new Tasks<Boolean>()) {
            for (int i = 0; i < CONNECTIONS; i++) {
                int part = i;
                tasks.begin(() -> {
                    load(file, part, isFollowed);
                    return true;
                });
            }
            tasks.await(() -> {});
        }
        return file;
    }

    /// Each connection reads the whole file and sends the keys of every fourth slot.
    private void load(Path path, int part, boolean isFollowed) {
        var connections = connect(isFollowed);
        try (var sender = new KeySender(target, connections, keys);
                var file = new RdbFile(path)) {
            file.read(new Part(sender, part));
            sender.flush();
        } catch (IOException e) {
            throw new OperatorException(
                    "cannot read the RDB file of " + link.master().displayText() + ": " + e.getMessage());
        }
    }

    private List<Pipeline> connect(boolean isFollowed) {
        var connections = target.connect(credentials, this::refused);
        if (isFollowed) {
            ImportMode.enter(connections);
        }
        return connections;
    }

    /// Runs the later commands on the target until [#end()] is reached.
    ///
    /// @param hadKeys whether the target had keys before the import
    void follow(boolean hadKeys) {
        var connections = connect(true);
        try (var commands = new CommandReplay(link, new CommandSender(target, connections, slots, leftOut, hadKeys))) {
            stream = commands;
            commands.run(() -> end);
        } finally {
            connections.forEach(Pipeline::close);
        }
    }

    /// Called when clients no longer write: [#follow(boolean)] then ends at the master's current offset.
    void end() {
        end = offset();
    }

    /// How many bytes of commands the target has not run yet.
    long lagBytes() {
        var commands = stream;
        return Math.max(0, offset() - (commands == null ? link.begin() : commands.applied()));
    }

    private long offset() {
        return link.offset();
    }

    private void refused(String command, String error) {
        switch (error.split(" ", 2)[0]) {
            case "ASK",
                    "CLUSTERDOWN",
                    "LOADING",
                    "MISCONF",
                    "MOVED",
                    "NOAUTH",
                    "NOPERM",
                    "OOM",
                    "READONLY",
                    "TRYAGAIN" -> throw new OperatorException("the target refused " + command + ": " + error);
            default -> {
                if (!error.equals("ERR Library not found")) { // another master of the source has already removed it
                    leftOut.add(command + " commands that the target refused: " + error);
                }
            }
        }
    }

    @Override
    public void close() {
        link.close();
    }

    /// Sends the keys of some of the slots. Part 0 also handles everything in the file that is not a key.
    private final class Part implements RdbFile.Visitor {
        private final KeySender sender;
        private final int part;

        Part(KeySender sender, int part) {
            this.sender = sender;
            this.part = part;
        }

        @Override
        public void library(byte[] text) {
            if (part == 0) {
                sender.library(text);
            }
        }

        @Override
        public void entry(RdbFile.Entry entry) {
            if (entry.slot() % CONNECTIONS != part || !slots.get(entry.slot())) {
                return;
            }
            if (target.isCluster() && entry.database() != 0) {
                leftOut.add("keys in database " + entry.database() + ", which a cluster does not have");
            } else {
                sender.entry(entry);
            }
        }

        @Override
        public boolean skipsModuleData(String type) {
            if (part == 0) {
                leftOut.addModuleData(type);
            }
            return true;
        }
    }
}
