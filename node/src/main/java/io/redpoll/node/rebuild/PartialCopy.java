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
/// Between two parts, the caller passes each command of the journal on the key to [#follow(Command, Arguments)]. A
/// command is repeated at the target if it changes each element independently of the others: it then is right for the
/// copied elements, and a later part overwrites the others. It is skipped if a later part contains its whole effect.
/// Any other command *breaks* the copy, and the value must be copied at once instead.
public final class PartialCopy {
    /// How many members or chunks are measured to estimate the number of parts.
    private static final int SAMPLES = 1_024;

    private enum State {
        NEW,
        PARTIAL,
        COMPLETE,
        BROKEN
    }

    private final Slice key;
    private final Access access;
    private final int partBytes;
    private final RespWriter text;
    private final Runnable between;

    private State state = State.NEW;
    private int type = Type.NONE;

    /// The start of the next part: an offset in a string, or a [position][ElementIterator#limitToPart(long, int)].
    private long position;

    /// The number of a list's elements from [#position] on.
    private long remaining;

    /// The first id of a stream's next part.
    private StreamId nextId = StreamId.MIN;

    /// How many more parts the value would have if it had not grown.
    private long partsLeft;

    /// @param key must not exist at the target. Its bytes must stay valid until the copy is over
    /// @param partBytes the approximate size of a part
    /// @param text receives the commands; the caller keeps ownership of it
    /// @param between called after commands, so that the caller can drain the writer
    public PartialCopy(Slice key, Access access, int partBytes, RespWriter text, Runnable between) {
        this.key = key;
        this.access = access;
        this.partBytes = partBytes;
        this.text = text;
        this.between = between;
    }

    public Slice key() {
        return key;
    }

    /// Whether the target has the whole value after the commands so far.
    public boolean isComplete() {
        return state == State.COMPLETE;
    }

    /// Whether the copy is complete or broken.
    public boolean isOver() {
        return state == State.COMPLETE || state == State.BROKEN;
    }

    /// Whether the parts so far have the size of the original value, so that the rest is what clients have added.
    public boolean isCatchingUp() {
        return partsLeft < 0;
    }

    /// Writes the next part, unless the copy is broken. The key's slot must be locked.
    public void writePart() {
        if (state == State.NEW) {
            partsLeft = access.keys().memoryUsageBytes(key, SAMPLES) / partBytes + 1;
        }
        if (state != State.BROKEN) {
            partsLeft--;
            state = State.BROKEN; // unless the key still has a value that can be continued
            access.keys().exportKey(key, new PartWriter());
            between.run();
        }
    }

    private final class PartWriter implements SnapshotSink {

        @Override
        public void string(int database, Slice name, Slice value, long expiresAtMs, int mark) {
            if (keepsType(Type.STRING) && position < value.length()) {
                int length = (int) Math.min(partBytes, value.length() - position);
                text.array(4);
                text.bulk(JournalKeywords.SETRANGE);
                text.bulk(key);
                text.bulk(position);
                text.bulk(new Slice().point(value.address() + position, length));
                position += length;
                endPart(position == value.length(), expiresAtMs);
            }
        }

        @Override
        public void elements(int database, Slice name, ElementIterator value, long expiresAtMs, int mark) {
            if (!keepsType(value.type()) || value.moduleType() != null) {
                return;
            }
            if (type == Type.STREAM && value.count() > 0) {
                endPart(writeStreamPart(value.stream()), expiresAtMs);
            } else if (type != Type.STREAM && value.packedValue() == null) {
                position = value.limitToPart(position, partBytes);
                remaining = value.count() - position;
                ElementCommandWriter.write(key, value, text, between);
                endPart(position == 0, expiresAtMs);
            }
        }
    }

    private boolean keepsType(int current) {
        type = type == Type.NONE ? current : type;
        return type == current;
    }

    private void endPart(boolean isLast, long expiresAtMs) {
        state = isLast ? State.COMPLETE : State.PARTIAL;
        if (isLast) {
            KeyCommandWriter.expiry(key, expiresAtMs, text);
        }
    }

    /// Returns whether the part was the last one. That one also has the groups, and repeats all trimming.
    private boolean writeStreamPart(StreamContent stream) {
        access.streams().open(key);
        long bytes = 0;
        for (var entries = access.streams().entries(nextId, StreamId.MAX); entries.next(); ) {
            if (bytes >= partBytes) {
                nextId = entries.id();
                return false;
            }
            int before = text.size();
            StreamCommandWriter.entry(key, entries, text);
            bytes += text.size() - before;
        }
        text.array(4);
        text.bulk("XTRIM");
        text.bulk(key);
        text.bulk("MINID");
        text.bulk(stream.firstId().toString());
        StreamCommandWriter.metadata(key, stream, text, between);
        return true;
    }

    /// Takes note of a command that has changed the key, or has read it to change another one.
    ///
    /// @return whether the target must run the command, after the parts so far
    public boolean follow(Command command, Arguments arguments) {
        if (state != State.PARTIAL) {
            return false;
        }
        var name = command.originalName();
        if (name.equals("pexpireat") || name.equals("persist")) {
            return false;
        }
        return switch (type) {
            case Type.STRING -> followString(name);
            case Type.LIST -> followList(name, arguments);
            case Type.STREAM -> followStream(command, arguments);
            default -> followTable(name, arguments);
        };
    }

    private boolean followString(String name) {
        return switch (name) {
            case "setrange", "setbit" -> true;
            case "append" -> false;
            default -> breakCopy();
        };
    }

    private boolean followTable(String name, Arguments arguments) {
        boolean isByMember = switch (name) {
            case "hset", "hmset", "hsetnx", "hdel", "hincrby", "hpexpireat", "hpersist" -> type == Type.HASH;
            case "hsetex" -> type == Type.HASH && !has(arguments, "fnx") && !has(arguments, "fxx");
            case "sadd", "srem" -> type == Type.SET;
            case "zadd", "zincrby", "zrem" -> type == Type.SORTED_SET;
            default -> false;
        };
        return isByMember || breakCopy();
    }

    /// The target has the first [#position] elements of the list. A pop may remove elements of both parts.
    private boolean followList(String name, Arguments arguments) {
        long added = switch (name) {
            case "lpush", "lpushx", "rpush", "rpushx" -> arguments.count() - 2;
            case "lpop", "rpop" ->
                arguments.count() == 2 ? -1 : -arguments.at(2).toLong();
            default -> 0;
        };
        long length = position + remaining + added;
        if (added == 0 || length <= 0) {
            return breakCopy();
        }
        boolean isRepeated = name.startsWith("l") && position > 0;
        if (isRepeated) {
            position = Math.max(0, position + added);
        } else if (position > length) {
            text.array(3);
            text.bulk("RPOP");
            text.bulk(key);
            text.bulk(position - length);
            between.run();
            position = length;
        }
        remaining = length - position;
        return isRepeated;
    }

    private boolean followStream(Command command, Arguments arguments) {
        var container = command.container();
        return switch ((container == null ? command : container).originalName()) {
            case "xdel" -> true;
            // ACKED leaves gaps, so the last part could not repeat such trimming.
            case "xadd", "xtrim" -> has(arguments, "acked") && breakCopy();
            case "xack", "xclaim", "xgroup" -> false;
            default -> breakCopy();
        };
    }

    private static boolean has(Arguments arguments, String word) {
        return IntStream.range(2, arguments.count())
                .anyMatch(i -> arguments.at(i).is(word));
    }

    /// Returns false, because the target need not run any further command.
    private boolean breakCopy() {
        state = State.BROKEN;
        return false;
    }
}
