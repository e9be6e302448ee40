package io.redpoll.node.scripting;

import io.redpoll.lua.LuaString;
import io.redpoll.node.replay.StoredLibraries;
import java.util.ArrayList;
import java.util.List;

/// Connects the [Functions] with snapshots.
public final class LibraryStorage implements StoredLibraries {
    private final Scripts scriptRunner;
    private final Functions functions;

    public LibraryStorage(Scripts scriptRunner, Functions functions) {
        this.scriptRunner = scriptRunner;
        this.functions = functions;
    }

    @Override
    public List<byte[]> sources() {
        return functions.librarySources();
    }

    @Override
    public void clear() {
        functions.clear();
    }

    @Override
    public void restore(byte[] librarySource) {
        var library =
                LibraryLoader.loadOrKeepSourceOnly(LuaString.wrap(librarySource), scriptRunner.engine(), functions);
        Functions.requireWithinHeapLimit(
                functions.heapBytesAfterAdding(List.of(library), false), Functions.HEAP_BYTES_AT_LOAD_MAX);
        functions.add(library, true);
    }

    @Override
    public boolean hasUncompiledLibrary() {
        return functions.libraries().stream()
                .anyMatch(library -> library.functionsByName().isEmpty());
    }

    @Override
    public Runnable prepareReplacement(List<byte[]> texts) {
        var libraries = new ArrayList<FunctionLibrary>();
        long heapBytes = 0;
        for (var librarySource : texts) {
            libraries.add(LibraryLoader.loadReplicatedOrReplayed(LuaString.wrap(librarySource), scriptRunner.engine()));
            heapBytes += Functions.heapBytes(libraries.getLast());
            Functions.requireWithinHeapLimit(heapBytes, Functions.HEAP_BYTES_WHEN_REPLICATED_MAX);
        }
        Functions.requireDistinctNames(libraries);
        return () -> functions.replaceAll(libraries);
    }
}
