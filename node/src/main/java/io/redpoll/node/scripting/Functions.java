package io.redpoll.node.scripting;

import com.google.common.base.Ascii;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The libraries that were loaded, and their functions by name. Read by any thread; changed by a thread that holds
/// every slot's lock, except that any call of a function may unload a library.
public final class Functions {
    /// @param librariesByName in the order of their acceptance. Snapshots keep it, so that a library needs no more
    ///     heap to load again than it had
    private record Loaded(
            Map<String, FunctionLibrary> librariesByName, Map<String, FunctionLibrary> libraryByFunctionName) {}

    /// The heap memory that all libraries together may use. The rest of their share is for what they add until they
    /// are [measured again][#unmeasuredBytesMax()].
    static final long HEAP_BYTES_MAX = Math.min(32L << 20, HeapBudget.FUNCTIONS.bytesMax() / 5 * 4);

    /// Like [#HEAP_BYTES_MAX], with those from a master, whose commands need the rest.
    static final long HEAP_BYTES_WHEN_REPLICATED_MAX = Runtime.getRuntime().maxMemory() / 4;

    /// Like [#HEAP_BYTES_MAX], while files are loaded: up to the first limit with functions, and then only as texts.
    static final long COMPILED_BYTES_AT_LOAD_MAX = Runtime.getRuntime().maxMemory() / 2;

    static final long HEAP_BYTES_AT_LOAD_MAX = Runtime.getRuntime().maxMemory() / 3 * 2;

    /// How much calls may add to all libraries together, even if those from a master or a file exceed the limit.
    private static final long GROWTH_ALLOWANCE_BYTES = HEAP_BYTES_MAX / 8;

    private static final int LIBRARY_OVERHEAD_BYTES = 2048;
    private static final int UNMEASURED_BYTES_MAX = 1 << 20;

    private final HeapAccount heapAccount = HeapBudget.FUNCTIONS.openAccount();
    /// The heap memory of the libraries that were removed during a call, by their locks.
    @GuardedBy("this")
    private final Map<ReentrantLock, Long> bytesOfRemovedLibrariesInUse = new HashMap<>();

    @GuardedBy("this")
    private Loaded currentLibraries = new Loaded(new LinkedHashMap<>(), new HashMap<>());

    /// [#currentLibraries] if a reader has got it since the last change, so that the next change must copy it. A
    /// start adds thousands of libraries without a reader in between.
    private volatile @Nullable Loaded publishedSnapshot;

    /// The heap memory of all present libraries.
    @GuardedBy("this")
    private long totalHeapBytes;

    /// The present libraries, which no change affects.
    private Loaded currentSnapshot() {
        var loaded = publishedSnapshot;
        return loaded == null ? publishSnapshot() : loaded;
    }

    private synchronized Loaded publishSnapshot() {
        publishedSnapshot = currentLibraries;
        return currentLibraries;
    }

    /// [#HEAP_BYTES_MAX], less the memory of removed libraries that calls on other threads still use.
    synchronized long heapBytesMax() {
        forgetRemovedLibrariesNotInUse();
        return HEAP_BYTES_MAX
                - bytesOfRemovedLibrariesInUse.values().stream()
                        .mapToLong(Long::longValue)
                        .sum();
    }

    private synchronized void forgetRemovedLibrariesNotInUse() {
        bytesOfRemovedLibrariesInUse.keySet().removeIf(lock -> !lock.isLocked() || lock.isHeldByCurrentThread());
    }

    /// The heap memory of all libraries after some have been added.
    ///
    /// @param replacesAll whether all present libraries will be removed; otherwise only those with the same names
    synchronized long heapBytesAfterAdding(List<FunctionLibrary> addedLibraries, boolean replacesAll) {
        var byName = new HashMap<String, FunctionLibrary>();
        addedLibraries.forEach(library -> byName.put(library.name(), library));
        return heapBytes(byName.values())
                + (replacesAll ? 0 : totalHeapBytes - heapBytes(existingLibraries(byName.keySet())));
    }

    /// The present libraries that have one of these names.
    private synchronized List<FunctionLibrary> existingLibraries(Set<String> names) {
        var libraries = currentLibraries.librariesByName;
        return names.stream().map(libraries::get).filter(Objects::nonNull).toList();
    }

    /// Checks that a client's libraries cannot take the name of a function that a later start finds in a kept text.
    ///
    /// @throws CommandException if a library is kept without its functions, unless no added text is new
    void requireNoClashWithSourceOnly(List<FunctionLibrary> addedLibraries) {
        var currentByName = currentSnapshot().librariesByName;
        var sourceOnlyLibraries = new HashMap<>(currentByName);
        sourceOnlyLibraries
                .values()
                .removeIf(library -> !library.functionsByName().isEmpty());
        addedLibraries.forEach(library -> sourceOnlyLibraries.remove(library.name()));
        boolean hasNewSource = addedLibraries.stream()
                .anyMatch(library -> !currentByName.containsKey(library.name())
                        || !currentByName.get(library.name()).source().equals(library.source()));
        if (hasNewSource && !sourceOnlyLibraries.isEmpty()) {
            throw CommandException.error("library " + Collections.min(sourceOnlyLibraries.keySet())
                    + " had no room at the start: load it again, or use FUNCTION DELETE");
        }
    }

    /// @param heapBytes the heap memory that the libraries would use
    static void requireWithinHeapLimit(long heapBytes, long bytesMax) {
        if (heapBytes > bytesMax) {
            throw CommandException.error("the libraries take too much memory: use FUNCTION DELETE");
        }
    }

    private static long heapBytes(Collection<FunctionLibrary> libraries) {
        return libraries.stream().mapToLong(Functions::heapBytes).sum();
    }

    static long heapBytes(FunctionLibrary library) {
        return LIBRARY_OVERHEAD_BYTES
                + library.name().length()
                + library.source().length()
                + library.memoryUsage().measuredBytes();
    }

    /// How much the calls of one library may allocate before its memory is measured again.
    long unmeasuredBytesMax() {
        return unmeasuredBytesMax(libraryCount());
    }

    private static long unmeasuredBytesMax(int libraryCount) {
        return Math.min(UNMEASURED_BYTES_MAX, HEAP_BYTES_MAX / 4 / Math.max(1, libraryCount));
    }

    /// Called when the memory of a library was measured again. If the libraries use too much together, those that
    /// have grown most are unloaded.
    synchronized void enforceMemoryLimit() {
        totalHeapBytes = heapBytes(libraries());
        updateHeapAccount();
        long bytesMax = heapBytesMax();
        while (totalHeapBytes > bytesMax && totalGrowthBytes() > GROWTH_ALLOWANCE_BYTES) {
            var mostGrownLibrary = Collections.max(libraries(), Comparator.comparingLong(Functions::growthBytes));
            applyChange(List.of(mostGrownLibrary.sourceOnlyCopy()), List.of(), true);
        }
    }

    private long totalGrowthBytes() {
        return libraries().stream().mapToLong(Functions::growthBytes).sum();
    }

    private static long growthBytes(FunctionLibrary library) {
        return library.memoryUsage().growthSinceLoadBytes();
    }

    private synchronized void updateHeapAccount() {
        int count = currentLibraries.librariesByName.size();
        heapAccount.forceCharge(totalHeapBytes + count * unmeasuredBytesMax(count) - heapAccount.usedBytes());
    }

    /// Adds a library.
    ///
    /// @throws CommandException if a library of that name exists, or another one has a function of the same name
    synchronized void add(FunctionLibrary library, boolean mayReplace) {
        if (!mayReplace && currentLibraries.librariesByName.containsKey(library.name())) {
            throw CommandException.error("Library '" + library.name() + "' already exists");
        }
        applyChange(List.of(library), List.of(), true);
    }

    /// Adds all libraries, or none.
    synchronized void addAll(List<FunctionLibrary> libraries, boolean mayReplace) {
        applyChange(libraries, List.of(), mayReplace);
    }

    synchronized void replaceAll(List<FunctionLibrary> libraries) {
        applyChange(libraries, currentLibraries.librariesByName.keySet(), false);
    }

    /// Removes a library.
    ///
    /// @return whether it existed
    synchronized boolean remove(String name) {
        boolean existed = currentLibraries.librariesByName.containsKey(name);
        applyChange(List.of(), List.of(name), false);
        return existed;
    }

    private synchronized void applyChange(
            List<FunctionLibrary> addedLibraries, Collection<String> removedNames, boolean mayReplace) {
        var incomingLibraries = indexLibraries(addedLibraries, mayReplace);
        var outgoingNames = new HashSet<>(removedNames);
        for (var name : incomingLibraries.librariesByName.keySet()) {
            if (outgoingNames.add(name) && !mayReplace && currentLibraries.librariesByName.containsKey(name)) {
                throw alreadyExistsError("Library", name);
            }
        }
        for (var entry : incomingLibraries.libraryByFunctionName.entrySet()) {
            var owner = currentLibraries.libraryByFunctionName.get(entry.getKey());
            if (owner != null && !outgoingNames.contains(owner.name())) {
                var function = Objects.requireNonNull(
                        entry.getValue().functionsByName().get(entry.getKey()));
                throw alreadyExistsError("Function", function.name());
            }
        }
        if (publishedSnapshot != null) {
            currentLibraries = new Loaded(
                    new LinkedHashMap<>(currentLibraries.librariesByName),
                    new HashMap<>(currentLibraries.libraryByFunctionName));
            publishedSnapshot = null;
        }
        existingLibraries(outgoingNames).forEach(this::unregisterLibrary);
        currentLibraries.librariesByName.putAll(incomingLibraries.librariesByName);
        currentLibraries.libraryByFunctionName.putAll(incomingLibraries.libraryByFunctionName);
        totalHeapBytes += heapBytes(incomingLibraries.librariesByName.values());
        forgetRemovedLibrariesNotInUse();
        updateHeapAccount();
    }

    private synchronized void unregisterLibrary(FunctionLibrary library) {
        currentLibraries.librariesByName.remove(library.name());
        library.functionsByName().keySet().forEach(currentLibraries.libraryByFunctionName::remove);
        totalHeapBytes -= heapBytes(library);
        if (library.executionLock().isLocked()) {
            bytesOfRemovedLibrariesInUse.merge(library.executionLock(), heapBytes(library), Math::max);
        }
    }

    /// Checks that [#replaceAll(List)] will accept these libraries.
    ///
    /// @throws CommandException if two libraries or two functions have the same name
    static void requireDistinctNames(List<FunctionLibrary> libraries) {
        indexLibraries(libraries, false);
    }

    /// @param mayReplace whether a library may replace an earlier one in the list
    private static Loaded indexLibraries(List<FunctionLibrary> addedLibraries, boolean mayReplace) {
        var libraries = new LinkedHashMap<String, FunctionLibrary>();
        for (var library : addedLibraries) {
            if (libraries.remove(library.name()) != null && !mayReplace) {
                throw alreadyExistsError("Library", library.name());
            }
            libraries.put(library.name(), library);
        }
        var libraryByFunctionName = new LinkedHashMap<String, FunctionLibrary>();
        for (var library : libraries.values()) {
            for (var name : library.functionsByName().keySet()) {
                if (libraryByFunctionName.put(name, library) != null) {
                    throw alreadyExistsError("Function", name);
                }
            }
        }
        return new Loaded(libraries, libraryByFunctionName);
    }

    private static CommandException alreadyExistsError(String kind, String name) {
        return CommandException.error(kind + " " + name + " already exists");
    }

    public synchronized void clear() {
        replaceAll(List.of());
    }

    Collection<FunctionLibrary> libraries() {
        return currentSnapshot().librariesByName.values();
    }

    /// Whether the library has not been deleted, replaced or unloaded.
    boolean contains(FunctionLibrary library) {
        var currentLibrary = currentSnapshot().librariesByName.get(library.name());
        return currentLibrary != null && currentLibrary.memoryUsage() == library.memoryUsage();
    }

    /// The library that contains a function, by the function's name in any case; null if there is none.
    @Nullable
    FunctionLibrary findLibraryOfFunction(String name) {
        return currentSnapshot().libraryByFunctionName.get(Ascii.toLowerCase(name));
    }

    public int functionCount() {
        return currentSnapshot().libraryByFunctionName.size();
    }

    public int libraryCount() {
        return currentSnapshot().librariesByName.size();
    }

    /// The total size of the [#librarySources()].
    public long totalSourceBytes() {
        return libraries().stream()
                .mapToLong(library -> library.source().length())
                .sum();
    }

    /// The source texts of all libraries, in the order in which they were loaded; FUNCTION LOAD accepts them. They
    /// must not be changed.
    public List<byte[]> librarySources() {
        return currentSnapshot().librariesByName.values().stream()
                .map(library -> library.source().bytes())
                .toList();
    }
}
