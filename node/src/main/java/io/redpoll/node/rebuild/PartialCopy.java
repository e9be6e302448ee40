package io.redpoll.node.rebuild;

import io.redpoll.node.command.Command;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.node.store.Type;
import io.redpoll.node.store.stream.StreamContent;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import io.redpoll.proto.resp.RespWriter;
import java.util.stream.IntStream;

/// Writes the commands that build a large value at another server, in parts, while clients change the value. Used by
/// one thread.
///
/// Between two parts, the caller passes each command of the journal on the key to [#trackCommand(Command, Arguments)].
/// A command is repeated at the target if it changes each element independently of the others: it then is right for
/// the copied elements, and a later part overwrites the others. It is skipped if a later part contains its whole
/// effect. Any other command *breaks* the copy, and the value must be copied at once instead.
public final class PartialCopy {
    /// How many members or chunks are measured to estimate the number of parts.
    private static final int SIZE_SAMPLE_COUNT = 1_024;

    private enum State {
        NEW,
        PARTIAL,
        COMPLETE,
        BROKEN
    }

    private final Slice key;
    private final Access access;
    private final int partBytes;
    private final RespWriter out;
    private final Runnable betweenCommands;

    private State state = State.NEW;
    private int type = Type.NONE;

    /// The start of the next part: an offset in a string, or a
    /// [position][ElementIterator#limitToBatch(long, int)].
    private long nextPartPosition;

    /// The number of a list's elements from [#nextPartPosition] on.
    private long remainingListElements;

    /// The first id of a stream's next part.
    private StreamId nextStreamId = StreamId.MIN;

    /// How many more parts the value would have if it had not grown.
    private long partsLeft;

    /// @param key must not exist at the target. Its bytes must stay valid until the copy is over
    /// @param partBytes the approximate size of a part
    /// @param out receives the commands; the caller keeps ownership of it
    /// @param betweenCommands called after commands, so that the caller can drain the writer
    public PartialCopy(Slice key, Access access, int partBytes, RespWriter out, Runnable betweenCommands) {
        this.key = key;
        this.access = access;
        this.partBytes = partBytes;
        this.out = out;
        this.betweenCommands = betweenCommands;
    }

    public Slice key() {
        return key;
    }

    /// Whether the target has the whole value after the commands so far.
    public boolean isComplete() {
        return state == State.COMPLETE;
    }

    /// Whether the copy is complete or broken.
    public boolean isCompleteOrAbandoned() {
        return state == State.COMPLETE || state == State.BROKEN;
    }

    /// Whether the parts so far have the size of the original value, so that the rest is what clients have added.
    public boolean isPastOriginalSize() {
        return partsLeft < 0;
    }

    /// Writes the next part, unless the copy is broken. The key's slot must be locked.
    public void writePart() {
        if (state == State.NEW) {
            partsLeft = access.keys().memoryUsageBytes(key, SIZE_SAMPLE_COUNT) / partBytes + 1;
        }
        if (state != State.BROKEN) {
            partsLeft--;
            state = State.BROKEN; // unless the key still has a value that can be continued
            access.keys().exportKey(key, new PartWriter());
            betweenCommands.run();
        }
    }

    private final class PartWriter implements SnapshotSink {

        @Override
        public void onString(int database, Slice name, Slice value, long expiresAtMs, int mark) {
            if (rememberAndCheckType(Type.STRING) && nextPartPosition < value.length()) {
                int length = (int) Math.min(partBytes, value.length() - nextPartPosition);
                out.array(4);
                out.bulk(JournalKeywords.SETRANGE);
                out.bulk(key);
                out.bulk(nextPartPosition);
                out.bulk(new Slice().point(value.address() + nextPartPosition, length));
                nextPartPosition += length;
                endPart(nextPartPosition == value.length(), expiresAtMs);
            }
        }

        @Override
        public void onCollection(int database, Slice name, ElementIterator value, long expiresAtMs, int mark) {
            if (!rememberAndCheckType(value.type()) || value.moduleType() != null) {
                return;
            }
            if (type == Type.STREAM && value.count() > 0) {
                endPart(writeStreamPart(value.stream()), expiresAtMs);
            } else if (type != Type.STREAM && value.packedValue() == null) {
                nextPartPosition = value.limitToBatch(nextPartPosition, partBytes);
                remainingListElements = value.count() - nextPartPosition;
                ElementCommandWriter.write(key, value, out, betweenCommands);
                endPart(nextPartPosition == 0, expiresAtMs);
            }
        }
    }

    private boolean rememberAndCheckType(int current) {
        type = type == Type.NONE ? current : type;
        return type == current;
    }

    private void endPart(boolean isLast, long expiresAtMs) {
        state = isLast ? State.COMPLETE : State.PARTIAL;
        if (isLast) {
            KeyCommandWriter.writeExpiry(key, expiresAtMs, out);
        }
    }

    /// Returns whether the part was the last one. That one also has the groups, and repeats all trimming.
    private boolean writeStreamPart(StreamContent stream) {
        access.streams().open(key);
        long bytes = 0;
        for (var entries = access.streams().entries(nextStreamId, StreamId.MAX); entries.next(); ) {
            if (bytes >= partBytes) {
                nextStreamId = entries.id();
                return false;
            }
            int before = out.size();
            StreamCommandWriter.writeEntry(key, entries, out);
            bytes += out.size() - before;
        }
        out.array(4);
        out.bulk("XTRIM");
        out.bulk(key);
        out.bulk("MINID");
        out.bulk(stream.firstId().toString());
        StreamCommandWriter.writeMetadata(key, stream, out, betweenCommands);
        return true;
    }

    /// Takes note of a command that has changed the key, or has read it to change another one.
    ///
    /// @return whether the target must run the command, after the parts so far
    public boolean trackCommand(Command command, Arguments arguments) {
        if (state != State.PARTIAL) {
            return false;
        }
        var name = command.originalName();
        if (name.equals("pexpireat") || name.equals("persist")) {
            return false;
        }
        return switch (type) {
            case Type.STRING -> trackStringCommand(name);
            case Type.LIST -> trackListCommand(name, arguments);
            case Type.STREAM -> trackStreamCommand(command, arguments);
            default -> trackHashOrSetCommand(name, arguments);
        };
    }

    private boolean trackStringCommand(String name) {
        return switch (name) {
            case "setrange", "setbit" -> true;
            case "append" -> false;
            default -> abandonCopy();
        };
    }

    private boolean trackHashOrSetCommand(String name, Arguments arguments) {
        boolean isByMember = switch (name) {
            case "hset", "hmset", "hsetnx", "hdel", "hincrby", "hpexpireat", "hpersist" -> type == Type.HASH;
            case "hsetex" -> type == Type.HASH && !hasOption(arguments, "fnx") && !hasOption(arguments, "fxx");
            case "sadd", "srem" -> type == Type.SET;
            case "zadd", "zincrby", "zrem" -> type == Type.SORTED_SET;
            default -> false;
        };
        return isByMember || abandonCopy();
    }

    /// The target has the first [#nextPartPosition] elements of the list. A pop may remove elements of both parts.
    private boolean trackListCommand(String name, Arguments arguments) {
        long added = switch (name) {
            case "lpush", "lpushx", "rpush", "rpushx" -> arguments.count() - 2;
            case "lpop", "rpop" ->
                arguments.count() == 2 ? -1 : -arguments.at(2).toLong();
            default -> 0;
        };
        long length = nextPartPosition + remainingListElements + added;
        if (added == 0 || length <= 0) {
            return abandonCopy();
        }
        boolean isRepeated = name.startsWith("l") && nextPartPosition > 0;
        if (isRepeated) {
            nextPartPosition = Math.max(0, nextPartPosition + added);
        } else if (nextPartPosition > length) {
            out.array(3);
            out.bulk("RPOP");
            out.bulk(key);
            out.bulk(nextPartPosition - length);
            betweenCommands.run();
            nextPartPosition = length;
        }
        remainingListElements = length - nextPartPosition;
        return isRepeated;
    }

    private boolean trackStreamCommand(Command command, Arguments arguments) {
        var container = command.container();
        return switch ((container == null ? command : container).originalName()) {
            case "xdel" -> true;
            // ACKED leaves gaps, so the last part could not repeat such trimming.
            case "xadd", "xtrim" -> hasOption(arguments, "acked") && abandonCopy();
            case "xack", "xclaim", "xgroup" -> false;
            default -> abandonCopy();
        };
    }

    private static boolean hasOption(Arguments arguments, String word) {
        return IntStream.range(2, arguments.count())
                .anyMatch(i -> arguments.at(i).is(word));
    }

    /// Returns false, because the target need not run any further command.
    private boolean abandonCopy() {
        state = State.BROKEN;
        return false;
    }
}
