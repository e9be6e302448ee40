package io.redpoll.node.journal;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;

/// A disk that passes each call on to another one, for subclasses that change a few calls.
public abstract class ForwardingDisk implements Disk {
    private final Disk delegate;

    protected ForwardingDisk(Disk delegate) {
        this.delegate = delegate;
    }

    @Override
    public DiskFile openForAppend(Path path) throws IOException {
        return delegate.openForAppend(path);
    }

    @Override
    public DiskFile createForBackup(Path path, Path replaced) throws IOException {
        return delegate.createForBackup(path, replaced);
    }

    @Override
    public Space openReservedSpace(Path directory) {
        return delegate.openReservedSpace(directory);
    }

    @Override
    public boolean exists(Path path) {
        return delegate.exists(path);
    }

    @Override
    public long size(Path path) throws IOException {
        return delegate.size(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return delegate.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        delegate.createDirectories(directory);
    }

    @Override
    public MemorySegment map(Path path, Arena arena) throws IOException {
        return delegate.map(path, arena);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        delegate.rename(from, to);
    }

    @Override
    public void link(Path existing, Path link) throws IOException {
        delegate.link(existing, link);
    }

    @Override
    public void delete(Path path) throws IOException {
        delegate.delete(path);
    }

    @Override
    public void replaceAtomically(Path path, String text) throws IOException {
        delegate.replaceAtomically(path, text);
    }

    @Override
    public void truncate(Path path, long bytes) throws IOException {
        delegate.truncate(path, bytes);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        delegate.syncDirectory(directory);
    }
}
