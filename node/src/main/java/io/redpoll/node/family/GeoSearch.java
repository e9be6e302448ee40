package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.ANY_WITHOUT_COUNT;
import static io.redpoll.node.error.CommandException.GEO_COUNT_NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.HEIGHT_NOT_A_NUMBER;
import static io.redpoll.node.error.CommandException.INVALID_VERTEX_COUNT;
import static io.redpoll.node.error.CommandException.NEGATIVE_BOX_SIZE;
import static io.redpoll.node.error.CommandException.NEGATIVE_RADIUS;
import static io.redpoll.node.error.CommandException.RADIUS_NOT_A_NUMBER;
import static io.redpoll.node.error.CommandException.SYNTAX;
import static io.redpoll.node.error.CommandException.TOO_FEW_VERTICES;
import static io.redpoll.node.error.CommandException.TOO_MANY_VERTICES;
import static io.redpoll.node.error.CommandException.WIDTH_NOT_A_NUMBER;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.ScoredResult;
import io.redpoll.node.store.SortedSets;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import org.jspecify.annotations.Nullable;

/// One call of GEOSEARCH, GEORADIUS or a variant of them: the area, the reply, and the key for the result.
///
/// Results are either written directly to the reply, or sorted off-heap first.
final class GeoSearch {
    /// The commands, which have different syntaxes for the same search.
    enum Form {
        SEARCH(1, 2),
        SEARCH_STORE(2, 3),
        RADIUS(1, 6),
        RADIUS_BY_MEMBER(1, 5),
        RADIUS_READ_ONLY(1, 6),
        RADIUS_BY_MEMBER_READ_ONLY(1, 5);

        final int sourceKeyIndex;
        final int firstOptionIndex;

        /// @param sourceKeyIndex index of the key to search
        /// @param firstOptionIndex index of the first option
        Form(int sourceKeyIndex, int firstOptionIndex) {
            this.sourceKeyIndex = sourceKeyIndex;
            this.firstOptionIndex = firstOptionIndex;
        }

        boolean isGeosearch() {
            return this == SEARCH || this == SEARCH_STORE;
        }

        boolean mayStore() {
            return this == RADIUS || this == RADIUS_BY_MEMBER;
        }
    }

    /// Receives each position within the area.
    private interface Places {
        /// Returns false to end the search.
        boolean onMatch(Slice member, double score, double distance);
    }

    private static final int POLYGON_CORNERS_MIN = 3;

    /// The maximum number of corners of a polygon. It is limited because each position is compared with each corner.
    private static final int POLYGON_CORNERS_MAX = 1000;
    private static final int STEPS_PER_POSITION = 10;

    private final Call call;
    private final Form commandForm;
    private final boolean sourceExists;
    private boolean hasCenter;
    private boolean isCenterFromLonLat;
    private double centerLongitude;
    private double centerLatitude;
    private boolean hasArea;
    private double metersPerUnit = 1;
    private double widthOrRadius;
    private double height;
    private boolean isBox;
    private double @Nullable [] polygonCorners;
    private boolean withDistance;
    private boolean withHash;
    private boolean withCoordinates;
    private boolean stopsAtCount;
    private boolean isSorted;
    private boolean isDescending;
    private long resultCountMax;
    private @Nullable Slice destinationKey;
    private boolean storesDistances;

    private GeoSearch(Call call, Form commandForm) {
        this.call = call;
        this.commandForm = commandForm;
        var sortedSet = call.sortedSets();
        var sourceKey = call.at(commandForm.sourceKeyIndex);
        sourceExists = (commandForm == Form.SEARCH_STORE || commandForm.mayStore())
                ? sortedSet.openForWrite(sourceKey)
                : sortedSet.open(sourceKey);
        if (commandForm == Form.SEARCH_STORE) {
            destinationKey = call.at(1);
        }
    }

    /// Finds the keys of a GEORADIUS command that may store: the source, and the key after the last STORE or STOREDIST.
    static boolean findKeys(Arguments call, Form form, KeyPositions keyPositions) {
        keyPositions.add(form.sourceKeyIndex, KeyAccess.READS);
        int destinationKeyIndex = 0;
        for (int i = form.firstOptionIndex; i + 1 < call.count(); i++) {
            if (call.at(i).is("STORE") || call.at(i).is("STOREDIST")) {
                destinationKeyIndex = ++i;
            }
        }
        if (destinationKeyIndex > 0) {
            keyPositions.add(destinationKeyIndex, KeyAccess.REPLACES);
        }
        return true;
    }

    /// Opens the source and reads the options.
    static GeoSearch parse(Call call, Form form) {
        var search = new GeoSearch(call, form);
        search.parseGeoradiusArea();
        search.parseOptions();
        search.checkOptionCombination();
        return search;
    }

    private void parseGeoradiusArea() {
        if (commandForm.isGeosearch()) {
            return;
        }
        boolean byMember = commandForm == Form.RADIUS_BY_MEMBER || commandForm == Form.RADIUS_BY_MEMBER_READ_ONLY;
        if (!byMember) {
            parseCenterCoordinates(2);
            parseRadius(4);
        } else if (sourceExists) {
            setCenterFromMember(call.at(2));
            parseRadius(3);
        }
    }

    private void parseCenterCoordinates(int index) {
        centerLongitude = Score.parseAt(call, index);
        centerLatitude = Score.parseAt(call, index + 1);
        GeoCommands.checkPosition(centerLongitude, centerLatitude);
        hasCenter = true;
    }

    private void setCenterFromMember(Slice member) {
        hasCenter = true;
        if (sourceExists) {
            double score = GeoCommands.requireMemberScore(call, member);
            centerLongitude = GeoHash.decodeLongitude(score);
            centerLatitude = GeoHash.decodeLatitude(score);
        }
    }

    private void parseRadius(int index) {
        widthOrRadius = parseDouble(index, RADIUS_NOT_A_NUMBER);
        if (widthOrRadius < 0) {
            throw NEGATIVE_RADIUS;
        }
        metersPerUnit = GeoUnit.parseMetersPerUnit(call.at(index + 1));
        hasArea = true;
    }

    private void parseBox(int index) {
        widthOrRadius = parseDouble(index, WIDTH_NOT_A_NUMBER);
        height = parseDouble(index + 1, HEIGHT_NOT_A_NUMBER);
        if (widthOrRadius < 0 || height < 0) {
            throw NEGATIVE_BOX_SIZE;
        }
        metersPerUnit = GeoUnit.parseMetersPerUnit(call.at(index + 2));
        hasArea = true;
        isBox = true;
    }

    private double parseDouble(int index, CommandException errorIfInvalid) {
        var text = call.at(index);
        double number = Doubles.parse(text.address(), text.length());
        if (Double.isNaN(number)) {
            throw errorIfInvalid;
        }
        return number;
    }

    /// Reads the corners of a polygon; returns the number of arguments consumed.
    private int parsePolygon(int index) {
        var cornerCountText = call.at(index);
        if (!cornerCountText.isLong()) {
            throw INVALID_VERTEX_COUNT;
        }
        long cornerCount = cornerCountText.toLong();
        if (cornerCount < POLYGON_CORNERS_MIN || cornerCount > (call.count() - index - 1) / 2) {
            throw TOO_FEW_VERTICES;
        }
        if (cornerCount > POLYGON_CORNERS_MAX && !call.cannotBeRefused()) {
            throw TOO_MANY_VERTICES;
        }
        var coordinates = new double[(int) (2 * cornerCount)];
        for (int i = 0; i < coordinates.length; i += 2) {
            coordinates[i] = Score.parseAt(call, index + 1 + i);
            coordinates[i + 1] = Score.parseAt(call, index + 2 + i);
            GeoCommands.checkPosition(coordinates[i], coordinates[i + 1]);
        }
        polygonCorners = coordinates;
        return 1 + coordinates.length;
    }

    private void parseOptions() {
        for (int i = commandForm.firstOptionIndex; i < call.count(); i++) {
            var options = call.optionsFrom(i);
            options.next();
            i += parseOutputOption(options)
                    ? 0
                    : commandForm.isGeosearch() ? parseGeosearchOption(options, i) : parseGeoradiusOption(options, i);
        }
    }

    /// Reads one of the output options that all these commands share; returns false if it is another option.
    private boolean parseOutputOption(Options options) {
        if (options.is("WITHDIST")) {
            withDistance = true;
        } else if (options.is("WITHHASH")) {
            withHash = true;
        } else if (options.is("WITHCOORD")) {
            withCoordinates = true;
        } else if (options.is("ANY")) {
            stopsAtCount = true;
        } else if (options.is("ASC") || options.is("DESC")) {
            isSorted = true;
            isDescending = options.is("DESC");
        } else {
            return false;
        }
        return true;
    }

    /// Reads COUNT; returns how many arguments it has, or 0 if it is another option.
    private int parseCountOption(Options options) {
        if (!options.is("COUNT") || !options.hasArgumentsLeft(1)) {
            return 0;
        }
        resultCountMax = options.nextLong();
        if (resultCountMax <= 0) {
            throw GEO_COUNT_NOT_POSITIVE;
        }
        return 1;
    }

    /// Reads an option of the GEORADIUS commands; returns how many arguments it has.
    private int parseGeoradiusOption(Options options, int index) {
        int consumedValueCount = parseCountOption(options);
        if (consumedValueCount > 0) {
            return consumedValueCount;
        }
        boolean isStoreDist = options.is("STOREDIST");
        if (!commandForm.mayStore() || !options.hasArgumentsLeft(1) || !(isStoreDist || options.is("STORE"))) {
            throw SYNTAX;
        }
        destinationKey = call.at(index + 1);
        storesDistances = isStoreDist;
        return 1;
    }

    /// Reads an option of the GEOSEARCH commands; returns how many arguments it has.
    private int parseGeosearchOption(Options options, int index) {
        int consumedValueCount = parseCountOption(options);
        if (consumedValueCount > 0) {
            return consumedValueCount;
        }
        boolean isPolygon = polygonCorners != null;
        if (options.is("STOREDIST") && commandForm == Form.SEARCH_STORE) {
            storesDistances = true;
            return 0;
        } else if (options.is("FROMMEMBER")
                && options.hasArgumentsLeft(1)
                && !isPolygon
                && !(hasCenter && isCenterFromLonLat)) {
            setCenterFromMember(call.at(index + 1));
            return 1;
        } else if (options.is("FROMLONLAT")
                && options.hasArgumentsLeft(2)
                && !isPolygon
                && !(hasCenter && !isCenterFromLonLat)) {
            parseCenterCoordinates(index + 1);
            isCenterFromLonLat = true;
            return 2;
        } else if (options.is("BYRADIUS") && options.hasArgumentsLeft(2) && !isPolygon && !isBox) {
            parseRadius(index + 1);
            return 2;
        } else if (options.is("BYBOX") && options.hasArgumentsLeft(3) && !isPolygon && !(hasArea && !isBox)) {
            parseBox(index + 1);
            return 3;
        } else if (options.is("BYPOLYGON") && options.hasArgumentsLeft(2) && !hasArea && !hasCenter) {
            return parsePolygon(index + 1);
        }
        throw SYNTAX;
    }

    private void checkOptionCombination() {
        if (destinationKey != null && (withDistance || withHash || withCoordinates)) {
            throw CommandException.storeConflictsWithOptions(
                    commandForm == Form.SEARCH_STORE ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
        }
        if (commandForm.isGeosearch() && polygonCorners == null) {
            if (!hasCenter) {
                throw CommandException.exactlyOneOptionRequired(
                        "FROMMEMBER or FROMLONLAT", call.at(0).toString());
            }
            if (!hasArea) {
                throw CommandException.exactlyOneOptionRequired(
                        "BYRADIUS and BYBOX", call.at(0).toString());
            }
        }
        if (stopsAtCount && resultCountMax == 0) {
            throw ANY_WITHOUT_COUNT;
        }
    }

    private GeoShape shape() {
        if (polygonCorners != null) {
            return GeoShape.Polygon.of(polygonCorners);
        }
        return isBox
                ? new GeoShape.Box(centerLongitude, centerLatitude, widthOrRadius, height, metersPerUnit)
                : new GeoShape.Circle(centerLongitude, centerLatitude, widthOrRadius, metersPerUnit);
    }

    /// Searches, then replies or stores.
    void searchAndReplyOrStore(Event event) {
        // As in Redis: COUNT returns the nearest ones in order, unless ANY is given.
        boolean isOrdered = isSorted || (resultCountMax > 0 && !stopsAtCount);
        if (destinationKey != null) {
            storeMatches(destinationKey, resultCountMax > 0 && !stopsAtCount, event);
        } else if (!sourceExists) {
            call.reply().array(0);
        } else if (isOrdered) {
            replySortedByDistance();
        } else {
            replyUnsorted();
        }
    }

    private void replyUnsorted() {
        int replyStartIndex = call.reply().size();
        long[] repliedCount = {0};
        forEachMatch((member, score, distance) -> {
            replyMatch(member, score, distance);
            return ++repliedCount[0] != resultCountMax;
        });
        call.reply().insertArrayHeader(replyStartIndex, (int) repliedCount[0]);
    }

    private void replySortedByDistance() {
        var sortedSet = call.sortedSets();
        try (var sortedMatches = collectSortedByDistance()) {
            long replyCount =
                    resultCountMax == 0 ? sortedMatches.count() : Math.min(resultCountMax, sortedMatches.count());
            call.reply().array((int) replyCount);
            for (long remainingCount = replyCount; remainingCount > 0 && sortedMatches.next(); remainingCount--) {
                double score = withHash || withCoordinates ? sortedSet.score(sortedMatches.member()) : 0;
                replyMatch(sortedMatches.member(), score, Math.abs(sortedMatches.score()));
            }
        }
    }

    /// The results in the wanted order: all of them, or with ANY the first `resultCountMax`. Their scores are
    /// distances, negative if the farthest comes first.
    private ScoredResult collectSortedByDistance() {
        var matches = call.sortedSets().beginResult();
        long[] remainingCount = {stopsAtCount ? resultCountMax : Long.MAX_VALUE};
        try {
            forEachMatch((member, score, distance) -> {
                matches.put(member, isDescending ? -distance : distance);
                return --remainingCount[0] > 0;
            });
            matches.sort();
        } catch (RuntimeException e) {
            matches.close();
            throw e;
        }
        return matches;
    }

    private void forEachMatch(Places visitor) {
        var shape = shape();
        var cover = GeoCover.of(shape);
        long checkedCount = 0;
        for (long cell : cover.cells()) {
            checkedCount = forEachMatchInCell(cell, cover.precisionBits(), shape, visitor, checkedCount);
            if (checkedCount < 0) {
                return;
            }
        }
    }

    /// @param checkedCount the number of positions checked before this call
    /// @return the number of positions checked so far; −1 to end the search
    private long forEachMatchInCell(long cell, int precisionBits, GeoShape shape, Places visitor, long checkedCount) {
        SortedSets sortedSet = call.sortedSets();
        long cellEndScore = GeoHash.lowestScoreInCell(cell + 1, precisionBits);
        sortedSet.beginIteration(
                sortedSet.countScoresBelow((double) GeoHash.lowestScoreInCell(cell, precisionBits), false), false);
        while (sortedSet.next()) {
            double score = sortedSet.score();
            if (score >= cellEndScore) {
                return checkedCount;
            }
            checkedCount++;
            call.expectWork(STEPS_PER_POSITION * checkedCount);
            double memberLongitude = GeoHash.decodeLongitude(score);
            double memberLatitude = GeoHash.decodeLatitude(score);
            if (shape.contains(memberLongitude, memberLatitude)
                    && !visitor.onMatch(
                            sortedSet.member(),
                            score,
                            shape.metersFromCenter(memberLongitude, memberLatitude) / shape.metersPerUnit())) {
                return -1;
            }
        }
        return checkedCount;
    }

    private void replyMatch(Slice member, double score, double distance) {
        var reply = call.reply();
        int replyPartCount = 1 + (withDistance ? 1 : 0) + (withHash ? 1 : 0) + (withCoordinates ? 1 : 0);
        if (replyPartCount > 1) {
            reply.array(replyPartCount);
        }
        reply.bulk(member);
        if (withDistance) {
            reply.bulk(GeoUnit.formatDistance(distance));
        }
        if (withHash) {
            reply.integer((long) score);
        }
        if (withCoordinates) {
            GeoCommands.replyPosition(call, score);
        }
    }

    /// @param onlyNearest whether only the `resultCountMax` nearest results are stored, or with DESC the
    ///     farthest
    private void storeMatches(Slice key, boolean onlyNearest, Event event) {
        double farthestDistance = Double.POSITIVE_INFINITY;
        long[] remainingTotalAndTies = {resultCountMax == 0 ? Long.MAX_VALUE : resultCountMax, Long.MAX_VALUE};
        if (sourceExists && onlyNearest) {
            farthestDistance = cutoffDistance(remainingTotalAndTies);
        }
        double distanceLimit = farthestDistance;
        try (var result = call.sortedSets().beginResult()) {
            if (sourceExists) {
                forEachMatch((member, score, distance) -> {
                    double signedDistance = isDescending ? -distance : distance;
                    if (signedDistance < distanceLimit
                            || (signedDistance == distanceLimit && remainingTotalAndTies[1]-- > 0)) {
                        result.put(member, storesDistances ? distance : score);
                        remainingTotalAndTies[0]--;
                    }
                    return remainingTotalAndTies[0] > 0;
                });
            }
            result.sort();
            // Another machine may compute slightly different distances, and only Valkey knows polygons.
            JournalledElements.journalSortedSet(call, key, result);
            call.reply().integer(result.storeAt(key, event));
        }
    }

    /// The distance of the last of the first `resultCountMax` results in sort order; negated with DESC.
    ///
    /// @param remainingTotalAndTies an output parameter: `left[1]` is set to how many of these results have
    ///     exactly this distance
    private double cutoffDistance(long[] remainingTotalAndTies) {
        double farthestDistance = Double.POSITIVE_INFINITY;
        try (var sortedMatches = collectSortedByDistance()) {
            for (long i = 0; i < resultCountMax && sortedMatches.next(); i++) {
                remainingTotalAndTies[1] = sortedMatches.score() == farthestDistance ? remainingTotalAndTies[1] + 1 : 1;
                farthestDistance = sortedMatches.score();
            }
        }
        return farthestDistance;
    }
}
