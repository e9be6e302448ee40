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
/// Between two parts, the caller passes each command of the journal on the key to
/// [#adjustForWriteAndShouldForward(Command, Arguments)]. A command is repeated at the target if it changes each
/// element independently of the others: it then is right for the copied elements, and a later part overwrites the
/// others. It is skipped if a later part contains its whole effect. Any other command *breaks* the copy, and the value
/// must be copied at once instead.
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
    private int valueType = Type.NONE;

    /// The start of the next part: an offset in a string, or a
    /// [position][ElementIterator#limitToBatch(long, int)].
    private long nextPartPosition;

    /// The number of a list's elements from [#nextPartPosition] on.
    private long remainingListElements;

    /// The first id of a stream's next part.
    private StreamId nextStreamId = StreamId.MIN;

    /// How many more parts the value would have if it had not grown.
    private long estimatedPartsLeft;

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
    public boolean hasExceededEstimatedParts() {
        return estimatedPartsLeft < 0;
    }

    /// Writes the next part, unless the copy is broken. The key's slot must be locked.
    public void writePart() {
        if (state == State.NEW) {
            estimatedPartsLeft = access.keys().memoryUsageBytes(key, SIZE_SAMPLE_COUNT) / partBytes + 1;
        }
        if (state != State.BROKEN) {
            estimatedPartsLeft--;
            state = State.BROKEN; // unless the key still has a value that can be continued
            access.keys().exportKey(key, new PartWriter());
            betweenCommands.run();
        }
    }

    private final class PartWriter implements SnapshotSink {

        @Override
        public void onString(int database, Slice name, Slice value, long expiresAtMs, int usageMark) {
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
        public void onCollection(int database, Slice name, ElementIterator value, long expiresAtMs, int usageMark) {
            if (!rememberAndCheckType(value.type()) || value.moduleType() != null) {
                return;
            }
            if (valueType == Type.STREAM && value.count() > 0) {
                endPart(writeStreamPart(value.stream()), expiresAtMs);
            } else if (valueType != Type.STREAM && value.packedValue() == null) {
                nextPartPosition = value.limitToBatch(nextPartPosition, partBytes);
                remainingListElements = value.count() - nextPartPosition;
                ElementCommandWriter.write(key, value, out, betweenCommands);
                endPart(nextPartPosition == 0, expiresAtMs);
            }
        }
    }

    private boolean rememberAndCheckType(int actualType) {
        valueType = valueType == Type.NONE ? actualType : valueType;
        return valueType == actualType;
    }

    private void endPart(boolean isLastPart, long expiresAtMs) {
        state = isLastPart ? State.COMPLETE : State.PARTIAL;
        if (isLastPart) {
            KeyCommandWriter.writeExpiry(key, expiresAtMs, out);
        }
    }

    /// Returns whether the part was the last one. That one also has the groups, and repeats all trimming.
    private boolean writeStreamPart(StreamContent stream) {
        access.streams().open(key);
        long writtenBytes = 0;
        for (var entries = access.streams().entries(nextStreamId, StreamId.MAX); entries.next(); ) {
            if (writtenBytes >= partBytes) {
                nextStreamId = entries.id();
                return false;
            }
            int sizeBeforeEntry = out.size();
            StreamCommandWriter.writeEntry(key, entries, out);
            writtenBytes += out.size() - sizeBeforeEntry;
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
    public boolean adjustForWriteAndShouldForward(Command command, Arguments arguments) {
        if (state != State.PARTIAL) {
            return false;
        }
        var commandName = command.originalName();
        if (commandName.equals("pexpireat") || commandName.equals("persist")) {
            return false;
        }
        return switch (valueType) {
            case Type.STRING -> shouldForwardStringWrite(commandName);
            case Type.LIST -> adjustForListWrite(commandName, arguments);
            case Type.STREAM -> shouldForwardStreamWrite(command, arguments);
            default -> shouldForwardHashOrSetWrite(commandName, arguments);
        };
    }

    private boolean shouldForwardStringWrite(String commandName) {
        return switch (commandName) {
            case "setrange", "setbit" -> true;
            case "append" -> false;
            default -> abandonCopy();
        };
    }

    private boolean shouldForwardHashOrSetWrite(String commandName, Arguments arguments) {
        boolean changesSingleMembers = switch (commandName) {
            case "hset", "hmset", "hsetnx", "hdel", "hincrby", "hpexpireat", "hpersist" -> valueType == Type.HASH;
            case "hsetex" -> valueType == Type.HASH && !hasOption(arguments, "fnx") && !hasOption(arguments, "fxx");
            case "sadd", "srem" -> valueType == Type.SET;
            case "zadd", "zincrby", "zrem" -> valueType == Type.SORTED_SET;
            default -> false;
        };
        return changesSingleMembers || abandonCopy();
    }

    /// The target has the first [#nextPartPosition] elements of the list. A pop may remove elements of both parts.
    private boolean adjustForListWrite(String commandName, Arguments arguments) {
        long lengthChange = switch (commandName) {
            case "lpush", "lpushx", "rpush", "rpushx" -> arguments.count() - 2;
            case "lpop", "rpop" ->
                arguments.count() == 2 ? -1 : -arguments.at(2).toLong();
            default -> 0;
        };
        long newListLength = nextPartPosition + remainingListElements + lengthChange;
        if (lengthChange == 0 || newListLength <= 0) {
            return abandonCopy();
        }
        boolean shouldForward = commandName.startsWith("l") && nextPartPosition > 0;
        if (shouldForward) {
            nextPartPosition = Math.max(0, nextPartPosition + lengthChange);
        } else if (nextPartPosition > newListLength) {
            out.array(3);
            out.bulk("RPOP");
            out.bulk(key);
            out.bulk(nextPartPosition - newListLength);
            betweenCommands.run();
            nextPartPosition = newListLength;
        }
        remainingListElements = newListLength - nextPartPosition;
        return shouldForward;
    }

    private boolean shouldForwardStreamWrite(Command command, Arguments arguments) {
        var container = command.parentCommand();
        return switch ((container == null ? command : container).originalName()) {
            case "xdel" -> true;
            // ACKED leaves gaps, so the last part could not repeat such trimming.
            case "xadd", "xtrim" -> hasOption(arguments, "acked") && abandonCopy();
            case "xack", "xnack", "xclaim", "xgroup" -> false;
            default -> abandonCopy();
        };
    }

    private static boolean hasOption(Arguments arguments, String option) {
        return IntStream.range(2, arguments.count())
                .anyMatch(i -> arguments.at(i).is(option));
    }

    /// Returns false, because the target need not run any further command.
    private boolean abandonCopy() {
        state = State.BROKEN;
        return false;
    }
}
