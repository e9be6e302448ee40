package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.ANY_WITHOUT_COUNT;
import static io.redpoll.node.error.CommandException.GEO_COUNT_NOT_POSITIVE;
import static io.redpoll.node.error.CommandException.HEIGHT_NOT_A_NUMBER;
import static io.redpoll.node.error.CommandException.INVALID_VERTICES;
import static io.redpoll.node.error.CommandException.NEGATIVE_BOX;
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

        final int source;
        final int options;

        /// @param source index of the key to search
        /// @param options index of the first option
        Form(int source, int options) {
            this.source = source;
            this.options = options;
        }

        boolean isSearch() {
            return this == SEARCH || this == SEARCH_STORE;
        }

        boolean mayStore() {
            return this == RADIUS || this == RADIUS_BY_MEMBER;
        }
    }

    /// Receives each position within the area.
    private interface Places {
        /// Returns false to end the search.
        boolean add(Slice member, double score, double distance);
    }

    private static final int CORNERS_MIN = 3;

    /// The maximum number of corners of a polygon. It is limited because each position is compared with each corner.
    private static final int CORNERS_MAX = 1000;
    private static final int STEPS_FOR_A_PLACE = 10;

    private final Call call;
    private final Form form;
    private final boolean exists;
    private boolean hasCenter;
    private boolean fromPlace;
    private double longitude;
    private double latitude;
    private boolean hasArea;
    private double meters = 1;
    private double width;
    private double height;
    private boolean isBox;
    private double @Nullable [] corners;
    private boolean withDistance;
    private boolean withHash;
    private boolean withCoordinates;
    private boolean any;
    private boolean isSorted;
    private boolean isDescending;
    private long count;
    private @Nullable Slice destination;
    private boolean storesDistances;

    private GeoSearch(Call call, Form form) {
        this.call = call;
        this.form = form;
        var set = call.sortedSets();
        var source = call.at(form.source);
        exists = (form == Form.SEARCH_STORE || form.mayStore()) ? set.openForWrite(source) : set.open(source);
        if (form == Form.SEARCH_STORE) {
            destination = call.at(1);
        }
    }

    /// Finds the keys of a GEORADIUS command that may store: the source, and the key after the last STORE or STOREDIST.
    static boolean keysOf(Arguments call, Form form, KeyPositions into) {
        into.add(form.source, KeyAccess.READS);
        int stored = 0;
        for (int i = form.options; i + 1 < call.count(); i++) {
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
    static GeoSearch read(Call call, Form form) {
        var search = new GeoSearch(call, form);
        search.readHead();
        search.readOptions();
        search.check();
        return search;
    }

    private void readHead() {
        if (form.isSearch()) {
            return;
        }
        boolean byMember = form == Form.RADIUS_BY_MEMBER || form == Form.RADIUS_BY_MEMBER_READ_ONLY;
        if (!byMember) {
            center(2);
            radius(4);
        } else if (exists) {
            center(call.at(2));
            radius(3);
        }
    }

    private void center(int index) {
        longitude = Score.at(call, index);
        latitude = Score.at(call, index + 1);
        GeoCommands.checkPosition(longitude, latitude);
        hasCenter = true;
    }

    private void center(Slice member) {
        hasCenter = true;
        if (exists) {
            double score = GeoCommands.scoreOf(call, member);
            longitude = GeoHash.longitude(score);
            latitude = GeoHash.latitude(score);
        }
    }

    private void radius(int index) {
        width = number(index, RADIUS_NOT_A_NUMBER);
        if (width < 0) {
            throw NEGATIVE_RADIUS;
        }
        meters = GeoUnit.meters(call.at(index + 1));
        hasArea = true;
    }

    private void box(int index) {
        width = number(index, WIDTH_NOT_A_NUMBER);
        height = number(index + 1, HEIGHT_NOT_A_NUMBER);
        if (width < 0 || height < 0) {
            throw NEGATIVE_BOX;
        }
        meters = GeoUnit.meters(call.at(index + 2));
        hasArea = true;
        isBox = true;
    }

    private double number(int index, CommandException otherwise) {
        var text = call.at(index);
        double number = Doubles.parse(text.address(), text.length());
        if (Double.isNaN(number)) {
            throw otherwise;
        }
        return number;
    }

    /// Reads the corners of a polygon; returns the number of arguments consumed.
    private int polygon(int index) {
        var number = call.at(index);
        if (!number.isLong()) {
            throw INVALID_VERTICES;
        }
        long size = number.toLong();
        if (size < CORNERS_MIN || size > (call.count() - index - 1) / 2) {
            throw TOO_FEW_VERTICES;
        }
        if (size > CORNERS_MAX && !call.cannotBeRefused()) {
            throw TOO_MANY_VERTICES;
        }
        var places = new double[(int) (2 * size)];
        for (int i = 0; i < places.length; i += 2) {
            places[i] = Score.at(call, index + 1 + i);
            places[i + 1] = Score.at(call, index + 2 + i);
            GeoCommands.checkPosition(places[i], places[i + 1]);
        }
        corners = places;
        return 1 + places.length;
    }

    private void readOptions() {
        for (int i = form.options; i < call.count(); i++) {
            var options = call.optionsFrom(i);
            options.next();
            i += readShown(options) ? 0 : form.isSearch() ? readArea(options, i) : readStore(options, i);
        }
    }

    /// Reads one of the output options that all these commands share; returns false if it is another option.
    private boolean readShown(Options options) {
        if (options.is("WITHDIST")) {
            withDistance = true;
        } else if (options.is("WITHHASH")) {
            withHash = true;
        } else if (options.is("WITHCOORD")) {
            withCoordinates = true;
        } else if (options.is("ANY")) {
            any = true;
        } else if (options.is("ASC") || options.is("DESC")) {
            isSorted = true;
            isDescending = options.is("DESC");
        } else {
            return false;
        }
        return true;
    }

    /// Reads COUNT; returns how many arguments it has, or 0 if it is another option.
    private int readCount(Options options) {
        if (!options.is("COUNT") || !options.hasMore(1)) {
            return 0;
        }
        count = options.nextLong();
        if (count <= 0) {
            throw GEO_COUNT_NOT_POSITIVE;
        }
        return 1;
    }

    /// Reads an option of the GEORADIUS commands; returns how many arguments it has.
    private int readStore(Options options, int index) {
        int counted = readCount(options);
        if (counted > 0) {
            return counted;
        }
        boolean distances = options.is("STOREDIST");
        if (!form.mayStore() || !options.hasMore(1) || !(distances || options.is("STORE"))) {
            throw SYNTAX;
        }
        destination = call.at(index + 1);
        storesDistances = distances;
        return 1;
    }

    /// Reads an option of the GEOSEARCH commands; returns how many arguments it has.
    private int readArea(Options options, int index) {
        int counted = readCount(options);
        if (counted > 0) {
            return counted;
        }
        boolean isPolygon = corners != null;
        if (options.is("STOREDIST") && form == Form.SEARCH_STORE) {
            storesDistances = true;
            return 0;
        } else if (options.is("FROMMEMBER") && options.hasMore(1) && !isPolygon && !(hasCenter && fromPlace)) {
            center(call.at(index + 1));
            return 1;
        } else if (options.is("FROMLONLAT") && options.hasMore(2) && !isPolygon && !(hasCenter && !fromPlace)) {
            center(index + 1);
            fromPlace = true;
            return 2;
        } else if (options.is("BYRADIUS") && options.hasMore(2) && !isPolygon && !isBox) {
            radius(index + 1);
            return 2;
        } else if (options.is("BYBOX") && options.hasMore(3) && !isPolygon && !(hasArea && !isBox)) {
            box(index + 1);
            return 3;
        } else if (options.is("BYPOLYGON") && options.hasMore(2) && !hasArea && !hasCenter) {
            return polygon(index + 1);
        }
        throw SYNTAX;
    }

    private void check() {
        if (destination != null && (withDistance || withHash || withCoordinates)) {
            throw CommandException.storeConflictsWithOptions(
                    form == Form.SEARCH_STORE ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
        }
        if (form.isSearch() && corners == null) {
            if (!hasCenter) {
                throw CommandException.exactlyOneOptionRequired(
                        "FROMMEMBER or FROMLONLAT", call.at(0).toString());
            }
            if (!hasArea) {
                throw CommandException.exactlyOneOptionRequired(
                        "BYRADIUS and BYBOX", call.at(0).toString());
            }
        }
        if (any && count == 0) {
            throw ANY_WITHOUT_COUNT;
        }
    }

    private GeoShape shape() {
        if (corners != null) {
            return GeoShape.Polygon.of(corners);
        }
        return isBox
                ? new GeoShape.Box(longitude, latitude, width, height, meters)
                : new GeoShape.Circle(longitude, latitude, width, meters);
    }

    /// Searches, then replies or stores.
    void run(Event event) {
        // As in Redis: COUNT returns the nearest ones in order, unless ANY is given.
        boolean isOrdered = isSorted || (count > 0 && !any);
        if (destination != null) {
            store(destination, count > 0 && !any, event);
        } else if (!exists) {
            call.reply().array(0);
        } else if (isOrdered) {
            replyInOrder();
        } else {
            replyAsFound();
        }
    }

    private void replyAsFound() {
        int mark = call.reply().size();
        long[] shown = {0};
        find((member, score, distance) -> {
            reply(member, score, distance);
            return ++shown[0] != count;
        });
        call.reply().insertArrayHeader(mark, (int) shown[0]);
    }

    private void replyInOrder() {
        var set = call.sortedSets();
        try (var found = byDistance()) {
            long wanted = count == 0 ? found.count() : Math.min(count, found.count());
            call.reply().array((int) wanted);
            for (long left = wanted; left > 0 && found.next(); left--) {
                double score = withHash || withCoordinates ? set.score(found.member()) : 0;
                reply(found.member(), score, Math.abs(found.score()));
            }
        }
    }

    /// The results in the wanted order: all of them, or with ANY the first `count`. Their scores are distances,
    /// negative if the farthest comes first.
    private ScoredResult byDistance() {
        var found = call.sortedSets().beginResult();
        long[] left = {any ? count : Long.MAX_VALUE};
        try {
            find((member, score, distance) -> {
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

    private void find(Places places) {
        var shape = shape();
        var cover = GeoCover.of(shape);
        long seen = 0;
        for (long cell : cover.cells()) {
            seen = findIn(cell, cover.step(), shape, places, seen);
            if (seen < 0) {
                return;
            }
        }
    }

    /// @param seen the number of positions checked before this call
    /// @return the number of positions checked so far; −1 to end the search
    private long findIn(long cell, int step, GeoShape shape, Places places, long seen) {
        SortedSets set = call.sortedSets();
        long end = GeoHash.firstScore(cell + 1, step);
        set.beginIteration(set.countScoresBelow((double) GeoHash.firstScore(cell, step), false), false);
        while (set.next()) {
            double score = set.score();
            if (score >= end) {
                return seen;
            }
            seen++;
            call.expectWork(STEPS_FOR_A_PLACE * seen);
            double east = GeoHash.longitude(score);
            double north = GeoHash.latitude(score);
            if (shape.holds(east, north)
                    && !places.add(set.member(), score, shape.distance(east, north) / shape.meters())) {
                return -1;
            }
        }
        return seen;
    }

    private void reply(Slice member, double score, double distance) {
        var reply = call.reply();
        int parts = 1 + (withDistance ? 1 : 0) + (withHash ? 1 : 0) + (withCoordinates ? 1 : 0);
        if (parts > 1) {
            reply.array(parts);
        }
        reply.bulk(member);
        if (withDistance) {
            reply.bulk(GeoUnit.distance(distance));
        }
        if (withHash) {
            reply.integer((long) score);
        }
        if (withCoordinates) {
            GeoCommands.replyPosition(call, score);
        }
    }

    /// @param onlyNearest whether only the `count` nearest results are stored, or with DESC the farthest
    private void store(Slice key, boolean onlyNearest, Event event) {
        double last = Double.POSITIVE_INFINITY;
        long[] left = {count == 0 ? Long.MAX_VALUE : count, Long.MAX_VALUE};
        if (exists && onlyNearest) {
            last = lastWanted(left);
        }
        double limit = last;
        try (var result = call.sortedSets().beginResult()) {
            if (exists) {
                find((member, score, distance) -> {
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
                journal(key, result);
            }
            call.reply().integer(result.store(key, event));
        }
    }

    /// The distance of the last of the first `count` results in sort order; negated with DESC.
    ///
    /// @param left an output parameter: `left[1]` is set to how many of these results have exactly this distance
    private double lastWanted(long[] left) {
        double last = Double.POSITIVE_INFINITY;
        try (var found = byDistance()) {
            for (long i = 0; i < count && found.next(); i++) {
                left[1] = found.score() == last ? left[1] + 1 : 1;
                last = found.score();
            }
        }
        return last;
    }

    /// Journals the stored result instead of the search, because another machine may compute slightly different
    /// distances.
    private void journal(Slice key, ScoredResult found) {
        var removal = call.journalAs(2);
        removal.bulk(JournalKeywords.DEL);
        removal.bulk(key);
        var journalled = new JournalledElements(call, JournalKeywords.ZADD, key, found.count(), 2);
        while (found.next()) {
            var record = journalled.next(found.member());
            record.real(found.score());
            record.bulk(found.member());
        }
    }
}
