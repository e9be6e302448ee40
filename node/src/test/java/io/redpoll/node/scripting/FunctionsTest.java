package io.redpoll.node.scripting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.redpoll.lua.CapturedVariables;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaString;
import io.redpoll.node.command.ScriptFlags;
import io.redpoll.node.error.CommandException;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FunctionsTest {
    private final Functions functions = new Functions();

    @AfterEach
    void clearFunctions() {
        functions.clear();
    }

    private static FunctionLibrary library(String name, String functionName) {
        var function = new FunctionLibrary.Function(
                functionName, new HostFunction(_ -> {}), ScriptFlags.DECLARED_WITHOUT_FLAGS, null, new ScriptHistory());
        return new FunctionLibrary(
                name,
                LuaString.wrap(new byte[0]),
                Map.of(functionName, function),
                new ReentrantLock(),
                new LibraryMemory(List.of(), 0),
                new CapturedVariables(List.of()));
    }

    @Test
    void replacedLibraryFreesTheNamesOfItsFunctions() {
        var former = library("a", "f");
        functions.addAll(List.of(former, library("b", "g"), library("c", "h")), false);
        long bytes = functions.heapBytesAfterAdding(List.of(), false);
        var seenBefore = functions.libraries();
        var newOwner = library("b", "f");

        functions.addAll(List.of(newOwner, library("a", "i")), true);

        assertSame(newOwner, functions.findLibraryOfFunction("F"));
        assertNull(functions.findLibraryOfFunction("g"));
        assertFalse(functions.contains(former));
        assertEquals(
                List.of("c", "b", "a"),
                functions.libraries().stream().map(FunctionLibrary::name).toList());
        assertEquals(bytes, functions.heapBytesAfterAdding(List.of(), false));
        assertSame(former, seenBefore.iterator().next());
    }

    @Test
    void refusedLibrariesChangeNothing() {
        var present = List.of(library("a", "f"), library("b", "g"));
        functions.addAll(present, false);

        var refusal = assertThrows(
                CommandException.class, () -> functions.addAll(List.of(library("c", "h"), library("a", "g")), true));

        assertEquals("ERR Function g already exists", refusal.getMessage());
        assertEquals(present, List.copyOf(functions.libraries()));
        assertNull(functions.findLibraryOfFunction("h"));
    }

    /// A start adds the libraries one by one, so any work for the present ones would take quadratic time.
    @Test
    void addingALibraryDoesNotCopyTheOthers() {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        int count = 3000;
        long before = threads.getCurrentThreadAllocatedBytes();

        for (int i = 0; i < count; i++) {
            var library = library("l" + i, "f" + i);
            Functions.requireWithinHeapLimit(functions.heapBytesAfterAdding(List.of(library), false), Long.MAX_VALUE);
            functions.add(library, true);
        }

        long bytesPerLibrary = (threads.getCurrentThreadAllocatedBytes() - before) / count;
        assertTrue(bytesPerLibrary < 20_000, bytesPerLibrary + " bytes for each library");
    }
}
