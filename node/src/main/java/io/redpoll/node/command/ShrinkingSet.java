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
    private static final int NEVER_SHRINK_SIZE_MAX = 12;

    private final Supplier<Set<E>> emptySetFactory;
    private volatile Set<E> elements;
    private int peakSizeSinceShrink;

    /// @param emptySetFactory creates an empty underlying set
    public ShrinkingSet(Supplier<Set<E>> emptySetFactory) {
        this.emptySetFactory = emptySetFactory;
        this.elements = emptySetFactory.get();
    }

    @Override
    public boolean add(E element) {
        boolean isNew = elements.add(element);
        peakSizeSinceShrink = Math.max(peakSizeSinceShrink, size());
        return isNew;
    }

    @Override
    public boolean remove(Object element) {
        boolean isRemoved = elements.remove(element);
        if (peakSizeSinceShrink > NEVER_SHRINK_SIZE_MAX && size() < peakSizeSinceShrink / 4) {
            var compactCopy = emptySetFactory.get();
            compactCopy.addAll(elements);
            elements = compactCopy;
            peakSizeSinceShrink = size();
        }
        return isRemoved;
    }

    @Override
    public void clear() {
        elements = emptySetFactory.get();
        peakSizeSinceShrink = 0;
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
