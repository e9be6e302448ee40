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
import io.redpoll.node.command.JournalKeywords;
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
    private final Form form;
    private final boolean sourceExists;
    private boolean hasCenter;
    private boolean isCenterFromLonLat;
    private double longitude;
    private double latitude;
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

    private GeoSearch(Call call, Form form) {
        this.call = call;
        this.form = form;
        var set = call.sortedSets();
        var source = call.at(form.sourceKeyIndex);
        sourceExists = (form == Form.SEARCH_STORE || form.mayStore()) ? set.openForWrite(source) : set.open(source);
        if (form == Form.SEARCH_STORE) {
            destinationKey = call.at(1);
        }
    }

    /// Finds the keys of a GEORADIUS command that may store: the source, and the key after the last STORE or STOREDIST.
    static boolean findKeys(Arguments call, Form form, KeyPositions into) {
        into.add(form.sourceKeyIndex, KeyAccess.READS);
        int stored = 0;
        for (int i = form.firstOptionIndex; i + 1 < call.count(); i++) {
            if (call.at(i).is("STORE") || call.at(i).is("STOREDIST")) {
                stored = ++i;
            }
        }
        if (stored > 0) {
            into.add(stored, KeyAccess.REPLACES);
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
        if (form.isGeosearch()) {
            return;
        }
        boolean byMember = form == Form.RADIUS_BY_MEMBER || form == Form.RADIUS_BY_MEMBER_READ_ONLY;
        if (!byMember) {
            parseCenterCoordinates(2);
            parseRadius(4);
        } else if (sourceExists) {
            setCenterFromMember(call.at(2));
            parseRadius(3);
        }
    }

    private void parseCenterCoordinates(int index) {
        longitude = Score.parseAt(call, index);
        latitude = Score.parseAt(call, index + 1);
        GeoCommands.checkPosition(longitude, latitude);
        hasCenter = true;
    }

    private void setCenterFromMember(Slice member) {
        hasCenter = true;
        if (sourceExists) {
            double score = GeoCommands.requireMemberScore(call, member);
            longitude = GeoHash.decodeLongitude(score);
            latitude = GeoHash.decodeLatitude(score);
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
        var number = call.at(index);
        if (!number.isLong()) {
            throw INVALID_VERTEX_COUNT;
        }
        long size = number.toLong();
        if (size < POLYGON_CORNERS_MIN || size > (call.count() - index - 1) / 2) {
            throw TOO_FEW_VERTICES;
        }
        if (size > POLYGON_CORNERS_MAX && !call.cannotBeRefused()) {
            throw TOO_MANY_VERTICES;
        }
        var places = new double[(int) (2 * size)];
        for (int i = 0; i < places.length; i += 2) {
            places[i] = Score.parseAt(call, index + 1 + i);
            places[i + 1] = Score.parseAt(call, index + 2 + i);
            GeoCommands.checkPosition(places[i], places[i + 1]);
        }
        polygonCorners = places;
        return 1 + places.length;
    }

    private void parseOptions() {
        for (int i = form.firstOptionIndex; i < call.count(); i++) {
            var options = call.optionsFrom(i);
            options.next();
            i += parseOutputOption(options)
                    ? 0
                    : form.isGeosearch() ? parseGeosearchOption(options, i) : parseGeoradiusOption(options, i);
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
        int counted = parseCountOption(options);
        if (counted > 0) {
            return counted;
        }
        boolean distances = options.is("STOREDIST");
        if (!form.mayStore() || !options.hasArgumentsLeft(1) || !(distances || options.is("STORE"))) {
            throw SYNTAX;
        }
        destinationKey = call.at(index + 1);
        storesDistances = distances;
        return 1;
    }

    /// Reads an option of the GEOSEARCH commands; returns how many arguments it has.
    private int parseGeosearchOption(Options options, int index) {
        int counted = parseCountOption(options);
        if (counted > 0) {
            return counted;
        }
        boolean isPolygon = polygonCorners != null;
        if (options.is("STOREDIST") && form == Form.SEARCH_STORE) {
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
                    form == Form.SEARCH_STORE ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
        }
        if (form.isGeosearch() && polygonCorners == null) {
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
                ? new GeoShape.Box(longitude, latitude, widthOrRadius, height, metersPerUnit)
                : new GeoShape.Circle(longitude, latitude, widthOrRadius, metersPerUnit);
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
        int mark = call.reply().size();
        long[] shown = {0};
        forEachMatch((member, score, distance) -> {
            replyMatch(member, score, distance);
            return ++shown[0] != resultCountMax;
        });
        call.reply().insertArrayHeader(mark, (int) shown[0]);
    }

    private void replySortedByDistance() {
        var set = call.sortedSets();
        try (var found = collectSortedByDistance()) {
            long wanted = resultCountMax == 0 ? found.count() : Math.min(resultCountMax, found.count());
            call.reply().array((int) wanted);
            for (long left = wanted; left > 0 && found.next(); left--) {
                double score = withHash || withCoordinates ? set.score(found.member()) : 0;
                replyMatch(found.member(), score, Math.abs(found.score()));
            }
        }
    }

    /// The results in the wanted order: all of them, or with ANY the first `resultCountMax`. Their scores are
    /// distances, negative if the farthest comes first.
    private ScoredResult collectSortedByDistance() {
        var found = call.sortedSets().beginResult();
        long[] left = {stopsAtCount ? resultCountMax : Long.MAX_VALUE};
        try {
            forEachMatch((member, score, distance) -> {
                found.put(member, isDescending ? -distance : distance);
                return --left[0] > 0;
            });
            found.sort();
        } catch (RuntimeException e) {
            found.close();
            throw e;
        }
        return found;
    }

    private void forEachMatch(Places visitor) {
        var shape = shape();
        var cover = GeoCover.of(shape);
        long seen = 0;
        for (long cell : cover.cells()) {
            seen = forEachMatchInCell(cell, cover.step(), shape, visitor, seen);
            if (seen < 0) {
                return;
            }
        }
    }

    /// @param checkedCount the number of positions checked before this call
    /// @return the number of positions checked so far; −1 to end the search
    private long forEachMatchInCell(long cell, int step, GeoShape shape, Places visitor, long checkedCount) {
        SortedSets set = call.sortedSets();
        long end = GeoHash.lowestScoreInCell(cell + 1, step);
        set.beginIteration(set.countScoresBelow((double) GeoHash.lowestScoreInCell(cell, step), false), false);
        while (set.next()) {
            double score = set.score();
            if (score >= end) {
                return checkedCount;
            }
            checkedCount++;
            call.expectWork(STEPS_PER_POSITION * checkedCount);
            double east = GeoHash.decodeLongitude(score);
            double north = GeoHash.decodeLatitude(score);
            if (shape.contains(east, north)
                    && !visitor.onMatch(
                            set.member(), score, shape.metersFromCenter(east, north) / shape.metersPerUnit())) {
                return -1;
            }
        }
        return checkedCount;
    }

    private void replyMatch(Slice member, double score, double distance) {
        var reply = call.reply();
        int parts = 1 + (withDistance ? 1 : 0) + (withHash ? 1 : 0) + (withCoordinates ? 1 : 0);
        if (parts > 1) {
            reply.array(parts);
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
        double last = Double.POSITIVE_INFINITY;
        long[] left = {resultCountMax == 0 ? Long.MAX_VALUE : resultCountMax, Long.MAX_VALUE};
        if (sourceExists && onlyNearest) {
            last = cutoffDistance(left);
        }
        double limit = last;
        try (var result = call.sortedSets().beginResult()) {
            if (sourceExists) {
                forEachMatch((member, score, distance) -> {
                    double order = isDescending ? -distance : distance;
                    if (order < limit || (order == limit && left[1]-- > 0)) {
                        result.put(member, storesDistances ? distance : score);
                        left[0]--;
                    }
                    return left[0] > 0;
                });
            }
            result.sort();
            if (result.count() > 0) {
                journalStoredResult(key, result);
            }
            call.reply().integer(result.storeAt(key, event));
        }
    }

    /// The distance of the last of the first `resultCountMax` results in sort order; negated with DESC.
    ///
    /// @param left an output parameter: `left[1]` is set to how many of these results have exactly this distance
    private double cutoffDistance(long[] left) {
        double last = Double.POSITIVE_INFINITY;
        try (var found = collectSortedByDistance()) {
            for (long i = 0; i < resultCountMax && found.next(); i++) {
                left[1] = found.score() == last ? left[1] + 1 : 1;
                last = found.score();
            }
        }
        return last;
    }

    /// Journals the stored result instead of the search, because another machine may compute slightly different
    /// distances.
    private void journalStoredResult(Slice key, ScoredResult found) {
        var removal = call.journalAs(2);
        removal.bulk(JournalKeywords.DEL);
        removal.bulk(key);
        var journalled = new JournalledElements(call, JournalKeywords.ZADD, key, found.count(), 2);
        while (found.next()) {
            var record = journalled.beginElement(found.member());
            record.real(found.score());
            record.bulk(found.member());
        }
    }
}
