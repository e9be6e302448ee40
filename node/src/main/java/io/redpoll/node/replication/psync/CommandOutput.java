package io.redpoll.node.replication.psync;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.node.journal.RecordText;
import io.redpoll.platform.bytes.Slice;

/// Writes commands into the stream for Redis replicas, word by word, so that large values are copied only once.
record CommandOutput(RecordText.Sink sink) {
    private static final byte[] LINE_END = {'\r', '\n'};

    /// Begins a command.
    ///
    /// @param argumentCount how many words the caller writes after the name
    CommandOutput begin(String name, int argumentCount) {
        return beginWords(1 + argumentCount).word(name);
    }

    /// Begins a command of this many words, including the name.
    CommandOutput beginWords(int wordCount) {
        sink.put(("*" + wordCount + "\r\n").getBytes(US_ASCII));
        return this;
    }

    /// Begins a script, for which the caller writes the words of a command.
    ///
    /// @param probedCommand a replica that knows this one runs the command itself
    /// @param wordCount the length of the command, including its name
    CommandOutput beginFallback(Fallback fallback, Slice key, String probedCommand, int wordCount) {
        return begin("EVAL", 4 + wordCount)
                .word(fallback.source())
                .word(1)
                .word(key)
                .word(probedCommand);
    }

    CommandOutput word(String text) {
        sink.put(("$" + text.length() + "\r\n" + text + "\r\n").getBytes(US_ASCII));
        return this;
    }

    CommandOutput word(long number) {
        return word(Long.toString(number));
    }

    CommandOutput word(byte[] bytes) {
        return wordWithSuffix(new Slice(), bytes);
    }

    CommandOutput word(Slice bytes) {
        return wordWithSuffix(bytes, new byte[0]);
    }

    CommandOutput wordWithSuffix(Slice bytes, byte[] suffix) {
        sink.put(("$" + (bytes.length() + suffix.length) + "\r\n").getBytes(US_ASCII));
        sink.put(bytes.address(), bytes.length());
        sink.put(suffix);
        sink.put(LINE_END);
        return this;
    }

    /// Copies the words of a command from one index up to another, exclusive.
    CommandOutput words(JournalledCommand command, int fromIndex, int toIndex) {
        for (int i = fromIndex; i < toIndex; i++) {
            word(command.at(i));
        }
        return this;
    }

    /// Copies a whole command.
    void copy(JournalledCommand command) {
        sink.put(command.address(), command.length());
    }
}
