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
    private static final int STREAM_KIND = Encoding.kind(Type.STREAM, Encoding.STREAM);

    private final RecordAccess access;
    private final KeyTable table;

    // The key of the opened stream.
    private Slice currentKey = new Slice();
    private long currentRecordAddress;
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

    private boolean open(Slice newKey, long recordAddress) {
        currentKey = newKey;
        currentRecordAddress = recordAddress;
        return recordAddress != 0;
    }

    /// Creates an empty stream at the opened key, which does not exist.
    public void createEmptyStream() {
        table.createRecord(currentKey, STREAM_KIND, EMPTY_STREAM_BYTES, Strings.NO_EXPIRY);
        currentRecordAddress = table.find(currentKey);
        writeEmptyStream();
    }

    /// Completes the changes of the current stream: reports them as one event. Does nothing if nothing was changed.
    public void finishChanges(Event event) {
        if (changeCount > 0) {
            changeCount = 0;
            access.reportChange(currentKey, event);
        }
    }

    /// Like [#finishChanges(Event)], but without an event, for changes of what groups have read.
    public void finishChangesSilently() {
        if (changeCount > 0) {
            changeCount = 0;
            access.reportSilentChange(currentKey);
        }
    }

    /// Reports an additional event of the same command.
    public void reportEvent(Event event) {
        access.reportEvent(currentKey, event);
    }

    @Override
    public boolean exists() {
        return currentRecordAddress != 0;
    }

    @Override
    public EncodingConfig encodingLimits() {
        return access.encodingLimits();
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
    protected long rootAddress() {
        return KeyRecord.valueAddress(currentRecordAddress);
    }

    @Override
    protected void resizeValue(long bytes) {
        currentRecordAddress = table.resizeValue(currentRecordAddress, bytes, false);
    }

    @Override
    protected void countChange() {
        changeCount++;
    }
}
