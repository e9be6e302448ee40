package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.store.stream.StreamEditor;
import io.redpoll.platform.bytes.Slice;

/// Streams at their keys. One is opened at a time: [#open(Slice)] opens it for reading, [#claim(Slice)] for changes.
/// The other methods, most of which are in [StreamEditor], apply to the opened one.
///
/// A stream's key continues to exist when the stream is empty. Used by one thread, with the slot of the opened key
/// locked.
public final class Streams extends StreamEditor {
    private static final int KIND = Encoding.kind(Type.STREAM, Encoding.STREAM);

    private final RecordAccess access;
    private final KeyTable table;

    // The key of the opened stream.
    private Slice key = new Slice();
    private long record;
    private int changes;

    Streams(RecordAccess access) {
        super(access.cache());
        this.access = access;
        this.table = access.table();
    }

    /// Opens the stream at a key for reading.
    ///
    /// @return false if there is no key
    /// @throws WrongTypeException if the key holds another type
    public boolean open(Slice newKey) {
        return open(newKey, access.read(newKey, Type.STREAM));
    }

    /// Opens the stream at a key for changes; the key need not exist. Afterwards, [#changed(Event)] reports the
    /// changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean claim(Slice newKey) {
        changes = 0;
        return open(newKey, access.claim(newKey, Type.STREAM));
    }

    private boolean open(Slice newKey, long found) {
        key = newKey;
        record = found;
        return found != 0;
    }

    /// Creates an empty stream at the claimed key, which does not exist.
    public void create() {
        table.create(key, KIND, EMPTY_BYTES, Strings.NO_EXPIRY);
        record = table.find(key);
        initialize();
    }

    /// Completes the changes of the current stream: reports them as one event. Does nothing if nothing was changed.
    public void changed(Event event) {
        if (changes > 0) {
            changes = 0;
            access.changed(key, event);
        }
    }

    /// Like [#changed(Event)], but without an event, for changes of what groups have read.
    public void changedSilently() {
        if (changes > 0) {
            changes = 0;
            access.changedSilently(key);
        }
    }

    /// Reports an additional event of the same command.
    public void tell(Event event) {
        access.reportEvent(key, event);
    }

    @Override
    public boolean exists() {
        return record != 0;
    }

    @Override
    public EncodingConfig limits() {
        return access.encodings();
    }

    @Override
    public long nowMs() {
        return access.nowMs() == ExpiryTime.BEFORE_ALL ? access.clockMs() : access.nowMs();
    }

    @Override
    protected boolean isReplaying() {
        return access.isReplaying();
    }

    @Override
    protected long root() {
        return KeyRecord.valueAddress(record);
    }

    @Override
    protected void resizeValue(long bytes) {
        record = table.resize(record, bytes, false);
    }

    @Override
    protected void countChange() {
        changes++;
    }
}
