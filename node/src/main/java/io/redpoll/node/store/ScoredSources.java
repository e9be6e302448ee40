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
    private static final double PLAIN_SET_MEMBER_SCORE = 1;

    /// Arrays for more sources than this are not kept for the next command.
    static final int REUSED_ARRAY_LENGTH_MAX = 4096;

    /// Up to this many sources, a difference looks each member up in all of them, and needs no memory.
    private static final int DIRECT_LOOKUP_SOURCES_MAX = 16;

    /// Adding a member to a set costs about as much as this many lookups.
    private static final int ADD_COST_IN_LOOKUPS = 8;

    private final RecordAccess access;
    private final MemberTable members;
    private final SetBuilder excludedMembers;
    private final ScoredPack scoredListpack = new ScoredPack();
    private final ElementIterator elements = new ElementIterator();

    /// For each source, its encoding and the address of its value; 0 if there is no key.
    private int[] sourceKinds = new int[8];

    private long[] sourceValueAddresses = new long[8];
    private int sourceCount;
    private boolean isIteratedSourceEmpty;

    ScoredSources(RecordAccess access, SegmentedHashTable segments, Sets sets) {
        this.access = access;
        this.members = new MemberTable(access.cache(), segments);
        this.excludedMembers = new SetBuilder(access, segments, sets);
    }

    public ScoredSources startEmpty() {
        sourceCount = 0;
        if (sourceKinds.length > REUSED_ARRAY_LENGTH_MAX) {
            sourceKinds = new int[8];
            sourceValueAddresses = new long[8];
        }
        return this;
    }

    /// Adds the set that a key holds.
    ///
    /// @param storesResult as for [#addSource]
    /// @throws WrongTypeException if the key holds another type, even a sorted set
    public void addSetSource(Slice key, boolean storesResult) {
        addSource(key, storesResult, false);
    }

    /// Adds the set or sorted set at a key as a source.
    ///
    /// @param storesResult whether the command stores its result. If so, an expired key is removed first, so that
    ///     replicas, which do not expire keys themselves, get the same result
    /// @throws WrongTypeException if the key is neither a sorted set nor a set
    public void addSource(Slice key, boolean storesResult) {
        addSource(key, storesResult, true);
    }

    private void addSource(Slice key, boolean storesResult, boolean allowsSortedSet) {
        long recordAddress = storesResult ? access.readSourceForWrite(key) : access.read(key);
        if (sourceCount == sourceKinds.length) {
            sourceKinds = Arrays.copyOf(sourceKinds, 2 * sourceCount);
            sourceValueAddresses = Arrays.copyOf(sourceValueAddresses, 2 * sourceCount);
        }
        sourceKinds[sourceCount] = 0;
        sourceValueAddresses[sourceCount] = 0;
        if (recordAddress != 0) {
            int type = KeyRecord.type(recordAddress);
            if (type != Type.SET && (type != Type.SORTED_SET || !allowsSortedSet)) {
                throw WrongTypeException.INSTANCE;
            }
            sourceKinds[sourceCount] = KeyRecord.kind(recordAddress);
            sourceValueAddresses[sourceCount] = KeyRecord.valueAddress(recordAddress);
        }
        sourceCount++;
    }

    /// Number of sources.
    public int sourceCount() {
        return sourceCount;
    }

    /// Number of members in a source.
    public int memberCount(int sourceIndex) {
        return sourceValueAddresses[sourceIndex] == 0
                ? 0
                : elements.open(sourceKinds[sourceIndex], sourceValueAddresses[sourceIndex])
                        .count();
    }

    /// Begins an iteration over the members of a source. [#next()] goes to the first one.
    public void beginIteration(int sourceIndex) {
        isIteratedSourceEmpty = sourceValueAddresses[sourceIndex] == 0;
        if (!isIteratedSourceEmpty) {
            elements.open(sourceKinds[sourceIndex], sourceValueAddresses[sourceIndex]);
        }
    }

    /// Continues to the next member; false at the end.
    public boolean next() {
        return !isIteratedSourceEmpty && elements.next();
    }

    /// The current member, valid until the next step.
    public Slice member() {
        return elements.elementName();
    }

    public double score() {
        return elements.type() == Type.SET ? PLAIN_SET_MEMBER_SCORE : elements.score();
    }

    /// Visits the members that only the first source has, in linear time. Afterwards, the sources are not valid.
    ///
    /// @param onHashedBytes is told how many bytes will have been hashed after the next step
    /// @param visitor may read the member's [#score()]
    public void visitDifference(LongConsumer onHashedBytes, Consumer<Slice> visitor) {
        try (var _ = excludedMembers.startEmpty()) {
            long hashedBytes =
                    sourceCount > DIRECT_LOOKUP_SOURCES_MAX ? mergeSmallSourcesIntoExcluded(onHashedBytes) : 0;
            beginIteration(0);
            while (next()) {
                var member = member();
                hashedBytes += (long) sourceCount * member.length();
                onHashedBytes.accept(hashedBytes);
                if (!isInOtherSource(member)) {
                    visitor.accept(member);
                }
            }
        }
    }

    /// Replaces the sources that are much smaller than the first by [#excludedMembers]. Returns the bytes of their
    /// members.
    private long mergeSmallSourcesIntoExcluded(LongConsumer onHashedBytes) {
        int smallSourceMembersMax = memberCount(0) / ADD_COST_IN_LOOKUPS;
        long hashedBytes = 0;
        int keptSourceCount = 1;
        for (int i = 1; i < sourceCount; i++) {
            if (memberCount(i) > smallSourceMembersMax) {
                sourceKinds[keptSourceCount] = sourceKinds[i];
                sourceValueAddresses[keptSourceCount++] = sourceValueAddresses[i];
                continue;
            }
            beginIteration(i);
            while (next()) {
                var member = member();
                hashedBytes += member.length();
                onHashedBytes.accept(hashedBytes);
                if (has(0, member)) {
                    excludedMembers.add(member);
                }
            }
        }
        sourceCount = keptSourceCount;
        return hashedBytes;
    }

    private boolean isInOtherSource(Slice member) {
        for (int i = 1; i < sourceCount; i++) {
            if (has(i, member)) {
                return true;
            }
        }
        return excludedMembers.count() > 0 && excludedMembers.has(member);
    }

    /// Whether a source has the member. Does not disturb an iteration in progress.
    public boolean has(int sourceIndex, Slice name) {
        return !Double.isNaN(score(sourceIndex, name));
    }

    /// A member's score in a source, NaN if it is not there. Does not disturb an iteration in progress.
    public double score(int sourceIndex, Slice name) {
        long valueAddress = sourceValueAddresses[sourceIndex];
        if (valueAddress == 0) {
            return Double.NaN;
        }
        boolean isSet = Encoding.typeOfKind(sourceKinds[sourceIndex]) == Type.SET;
        return switch (Encoding.encodingOfKind(sourceKinds[sourceIndex])) {
            case Encoding.LISTPACK -> {
                long entry = Listpack.find(Listpack.first(valueAddress), name, isSet ? 1 : 2);
                yield entry == 0 ? Double.NaN : isSet ? PLAIN_SET_MEMBER_SCORE : scoredListpack.score(entry);
            }
            case Encoding.INTSET ->
                name.isLong() && Intset.has(valueAddress, name.toLong()) ? PLAIN_SET_MEMBER_SCORE : Double.NaN;
            case Encoding.TABLE, Encoding.SKIPLIST -> {
                long recordAddress = members.open(valueAddress).find(name);
                yield recordAddress == 0
                        ? Double.NaN
                        : isSet ? PLAIN_SET_MEMBER_SCORE : MemberTree.score(recordAddress);
            }
            default ->
                throw new AssertionError(
                        "no members are known of encoding " + Encoding.encodingOfKind(sourceKinds[sourceIndex]));
        };
    }
}
