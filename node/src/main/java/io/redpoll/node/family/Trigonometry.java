package io.redpoll.node.family;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/// Trigonometric functions of the system's C library. Java's results sometimes differ in the last bit, which is visible
/// in distances that are stored with all their digits. Java's functions are used only if the library is not available.
final class Trigonometry {
    private static final MethodHandle SIN = lookUpFunction("sin");
    private static final MethodHandle COS = lookUpFunction("cos");
    private static final MethodHandle ASIN = lookUpFunction("asin");

    private Trigonometry() {}

    static double sin(double radians) {
        try {
            return (double) SIN.invokeExact(radians);
        } catch (Throwable e) {
            throw new AssertionError("sin", e);
        }
    }

    static double cos(double radians) {
        try {
            return (double) COS.invokeExact(radians);
        } catch (Throwable e) {
            throw new AssertionError("cos", e);
        }
    }

    static double asin(double sine) {
        try {
            return (double) ASIN.invokeExact(sine);
        } catch (Throwable e) {
            throw new AssertionError("asin", e);
        }
    }

    private static MethodHandle lookUpFunction(String name) {
        var linker = Linker.nativeLinker();
        var nativeSymbol = linker.defaultLookup().find(name);
        if (nativeSymbol.isPresent()) {
            var signature = FunctionDescriptor.of(ValueLayout.JAVA_DOUBLE, ValueLayout.JAVA_DOUBLE);
            return linker.downcallHandle(nativeSymbol.get(), signature, Linker.Option.critical(false));
        }
        try {
            var signature = MethodType.methodType(double.class, double.class);
            return MethodHandles.lookup().findStatic(Math.class, name, signature);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(name, e);
        }
    }
}
