package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.store.stream.StreamEditor;
import io.redpoll.platform.bytes.Slice;

/// Streams at their keys. One is opened at a time: [#open(Slice)] opens it for reading, [#openForWrite(Slice)] for
/// changes. The other methods, most of which are in [StreamEditor], apply to the opened one.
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
    private int changeCount;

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

    /// Opens the stream at a key for changes; the key need not exist. Afterwards, [#finishChanges(Event)] reports
    /// the changes.
    ///
    /// @throws WrongTypeException if the key has another type
    public boolean openForWrite(Slice newKey) {
        changeCount = 0;
        return open(newKey, access.findForWrite(newKey, Type.STREAM));
    }

    private boolean open(Slice newKey, long foundRecord) {
        key = newKey;
        record = foundRecord;
        return foundRecord != 0;
    }

    /// Creates an empty stream at the opened key, which does not exist.
    public void create() {
        table.create(key, KIND, EMPTY_BYTES, Strings.NO_EXPIRY);
        record = table.find(key);
        initialize();
    }

    /// Completes the changes of the current stream: reports them as one event. Does nothing if nothing was changed.
    public void finishChanges(Event event) {
        if (changeCount > 0) {
            changeCount = 0;
            access.reportChange(key, event);
        }
    }

    /// Like [#finishChanges(Event)], but without an event, for changes of what groups have read.
    public void finishChangesSilently() {
        if (changeCount > 0) {
            changeCount = 0;
            access.reportSilentChange(key);
        }
    }

    /// Reports an additional event of the same command.
    public void reportEvent(Event event) {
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
        return access.nowMs() == ExpiryTime.BEFORE_ANY_EXPIRY ? access.wallClockMs() : access.nowMs();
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
        changeCount++;
    }
}
