package io.redpoll.node.command;

import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Set;
import java.util.function.Supplier;

/// A set that frees its hash table when most elements have been removed. Java's sets keep their largest table, for
/// which no client is charged any more.
///
/// One thread at a time may change it, and not through an iterator. Other threads may read it if the underlying set
/// allows that.
///
/// @param <E> the type of an element
public final class ShrinkingSet<E> extends AbstractSet<E> {
    /// A new table has room for this many elements.
    private static final int INITIAL_SIZE = 12;

    private final Supplier<Set<E>> factory;
    private volatile Set<E> elements;
    private int peakSize;

    /// @param factory creates an empty underlying set
    public ShrinkingSet(Supplier<Set<E>> factory) {
        this.factory = factory;
        this.elements = factory.get();
    }

    @Override
    public boolean add(E element) {
        boolean isNew = elements.add(element);
        peakSize = Math.max(peakSize, size());
        return isNew;
    }

    @Override
    public boolean remove(Object element) {
        boolean isRemoved = elements.remove(element);
        if (peakSize > INITIAL_SIZE && size() < peakSize / 4) {
            var smaller = factory.get();
            smaller.addAll(elements);
            elements = smaller;
            peakSize = size();
        }
        return isRemoved;
    }

    @Override
    public void clear() {
        elements = factory.get();
        peakSize = 0;
    }

    @Override
    public boolean contains(Object element) {
        return elements.contains(element);
    }

    @Override
    public Iterator<E> iterator() {
        return elements.iterator();
    }

    @Override
    public int size() {
        return elements.size();
    }
}
