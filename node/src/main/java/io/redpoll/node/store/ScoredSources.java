package io.redpoll.node.store;

import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// The source keys of a command such as ZUNION, numbered from 0. A source is a sorted set, or a plain set, whose
/// members all count as having the score 1.
///
/// Valid while the locks of all their slots are held and nothing is changed.
public final class ScoredSources {
    private static final double SCORE_IN_SET = 1;

    /// Arrays for more sources than this are not kept for the next command.
    static final int KEPT_MAX = 4096;

    /// Up to this many sources, a difference looks each member up in all of them, and needs no memory.
    private static final int FEW_SOURCES_MAX = 16;

    /// Adding a member to a set costs about as much as this many lookups.
    private static final int LOOKUPS_PER_ADDITION = 8;

    private final RecordAccess access;
    private final MemberTable members;
    private final SetBuilder excluded;
    private final ScoredPack pack = new ScoredPack();
    private final ElementIterator elements = new ElementIterator();

    /// For each source, its encoding and the address of its value; 0 if there is no key.
    private int[] kinds = new int[8];

    private long[] values = new long[8];
    private int size;
    private boolean isWalkEmpty;

    ScoredSources(RecordAccess access, SegmentedHashTable segments, Sets sets) {
        this.access = access;
        this.members = new MemberTable(access.cache(), segments);
        this.excluded = new SetBuilder(access, segments, sets);
    }

    public ScoredSources begin() {
        size = 0;
        if (kinds.length > KEPT_MAX) {
            kinds = new int[8];
            values = new long[8];
        }
        return this;
    }

    /// Adds the set that a key holds.
    ///
    /// @param isForChange as for [#add]
    /// @throws WrongTypeException if the key holds another type, even a sorted set
    public void addSet(Slice key, boolean isForChange) {
        add(key, isForChange, false);
    }

    /// Adds the set or sorted set at a key as a source.
    ///
    /// @param isForChange whether the command stores its result. If so, an expired key is removed first, so that
    ///     replicas, which do not expire keys themselves, get the same result
    /// @throws WrongTypeException if the key is neither a sorted set nor a set
    public void add(Slice key, boolean isForChange) {
        add(key, isForChange, true);
    }

    private void add(Slice key, boolean isForChange, boolean mayBeSorted) {
        long record = isForChange ? access.claim(key) : access.read(key);
        if (size == kinds.length) {
            kinds = Arrays.copyOf(kinds, 2 * size);
            values = Arrays.copyOf(values, 2 * size);
        }
        kinds[size] = 0;
        values[size] = 0;
        if (record != 0) {
            int type = KeyRecord.type(record);
            if (type != Type.SET && (type != Type.SORTED_SET || !mayBeSorted)) {
                throw WrongTypeException.INSTANCE;
            }
            kinds[size] = KeyRecord.kind(record);
            values[size] = KeyRecord.valueAddress(record);
        }
        size++;
    }

    /// Number of sources.
    public int size() {
        return size;
    }

    /// Number of members in a source.
    public int count(int number) {
        return values[number] == 0
                ? 0
                : elements.open(kinds[number], values[number]).count();
    }

    /// Begins an iteration over the members of a source. [#next()] goes to the first one.
    public void walk(int number) {
        isWalkEmpty = values[number] == 0;
        if (!isWalkEmpty) {
            elements.open(kinds[number], values[number]);
        }
    }

    /// Continues to the next member; false at the end.
    public boolean next() {
        return !isWalkEmpty && elements.next();
    }

    /// The current member, valid until the next step.
    public Slice member() {
        return elements.name();
    }

    public double score() {
        return elements.type() == Type.SET ? SCORE_IN_SET : elements.score();
    }

    /// Visits the members that only the first source has, in linear time. Afterwards, the sources are not valid.
    ///
    /// @param work is told how many bytes will have been hashed after the next step
    /// @param visitor may read the member's [#score()]
    public void subtract(LongConsumer work, Consumer<Slice> visitor) {
        try (var _ = excluded.begin()) {
            long bytes = size > FEW_SOURCES_MAX ? excludeSmallSources(work) : 0;
            walk(0);
            while (next()) {
                var member = member();
                bytes += (long) size * member.length();
                work.accept(bytes);
                if (!isInAnother(member)) {
                    visitor.accept(member);
                }
            }
        }
    }

    /// Replaces the sources that are much smaller than the first by [#excluded]. Returns the bytes of their members.
    private long excludeSmallSources(LongConsumer work) {
        int countMax = count(0) / LOOKUPS_PER_ADDITION;
        long bytes = 0;
        int kept = 1;
        for (int i = 1; i < size; i++) {
            if (count(i) > countMax) {
                kinds[kept] = kinds[i];
                values[kept++] = values[i];
                continue;
            }
            walk(i);
            while (next()) {
                var member = member();
                bytes += member.length();
                work.accept(bytes);
                if (has(0, member)) {
                    excluded.add(member);
                }
            }
        }
        size = kept;
        return bytes;
    }

    private boolean isInAnother(Slice member) {
        for (int i = 1; i < size; i++) {
            if (has(i, member)) {
                return true;
            }
        }
        return excluded.count() > 0 && excluded.has(member);
    }

    /// Whether a source has the member. Does not disturb an iteration in progress.
    public boolean has(int number, Slice name) {
        return !Double.isNaN(score(number, name));
    }

    /// A member's score in a source, NaN if it is not there. Does not disturb an iteration in progress.
    public double score(int number, Slice name) {
        long value = values[number];
        if (value == 0) {
            return Double.NaN;
        }
        boolean isSet = Encoding.type(kinds[number]) == Type.SET;
        return switch (Encoding.of(kinds[number])) {
            case Encoding.LISTPACK -> {
                long entry = Listpack.find(Listpack.first(value), name, isSet ? 1 : 2);
                yield entry == 0 ? Double.NaN : isSet ? SCORE_IN_SET : pack.score(entry);
            }
            case Encoding.INTSET -> name.isLong() && Intset.has(value, name.toLong()) ? SCORE_IN_SET : Double.NaN;
            case Encoding.TABLE, Encoding.SKIPLIST -> {
                long record = members.open(value).find(name);
                yield record == 0 ? Double.NaN : isSet ? SCORE_IN_SET : MemberTree.score(record);
            }
            default -> throw new AssertionError("no members are known of encoding " + Encoding.of(kinds[number]));
        };
    }
}
