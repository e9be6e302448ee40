package io.redpoll.node.journal;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;

/// A disk that passes each call on to another one, for subclasses that change a few calls.
public abstract class ForwardingDisk implements Disk {
    private final Disk disk;

    protected ForwardingDisk(Disk disk) {
        this.disk = disk;
    }

    @Override
    public DiskFile append(Path path) throws IOException {
        return disk.append(path);
    }

    @Override
    public DiskFile createForBackup(Path path, Path replaced) throws IOException {
        return disk.createForBackup(path, replaced);
    }

    @Override
    public Space space(Path directory) {
        return disk.space(directory);
    }

    @Override
    public boolean exists(Path path) {
        return disk.exists(path);
    }

    @Override
    public long size(Path path) throws IOException {
        return disk.size(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        disk.createDirectories(directory);
    }

    @Override
    public MemorySegment map(Path path, Arena arena) throws IOException {
        return disk.map(path, arena);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        disk.rename(from, to);
    }

    @Override
    public void link(Path existing, Path link) throws IOException {
        disk.link(existing, link);
    }

    @Override
    public void delete(Path path) throws IOException {
        disk.delete(path);
    }

    @Override
    public void replace(Path path, String text) throws IOException {
        disk.replace(path, text);
    }

    @Override
    public void truncate(Path path, long bytes) throws IOException {
        disk.truncate(path, bytes);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        disk.syncDirectory(directory);
    }
}
