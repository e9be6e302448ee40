package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.platform.bytes.Slice;

/// Geographic positions: members of a sorted set whose scores are [GeoHash]es.
public final class GeoCommands implements Family {
    private static final String BASE32_ALPHABET = "0123456789bcdefghjkmnpqrstuvwxyz";
    private static final int GEOHASH_LENGTH = 11;
    private static final int GEOHASH_BITS = 52;
    private static final int BITS_PER_CHARACTER = 5;

    @Override
    public Group group() {
        return Group.GEO;
    }

    final Command geoadd = writes(
                    "geoadd key [NX|XX] [CH] <longitude:double latitude:double member> [longitude:double latitude:double member ...]",
                    GROWS)
            .does("Adds places, or changes their positions.")
            .since("3.2.0", "O(log(N)) for each place, where N is the number of members of the sorted set")
            .by(this::geoadd);

    /// Replies with the number of new members; with CH, of members that are new or have moved.
    void geoadd(Call call) {
        boolean onlyNewMembers = false;
        boolean onlyExistingMembers = false;
        boolean countsChangedMembers = false;
        int firstPositionIndex = 2;
        for (; firstPositionIndex < call.count(); firstPositionIndex++) {
            var word = call.at(firstPositionIndex);
            if (word.is("NX")) {
                onlyNewMembers = true;
            } else if (word.is("XX")) {
                onlyExistingMembers = true;
            } else if (word.is("CH")) {
                countsChangedMembers = true;
            } else {
                break;
            }
        }
        if ((call.count() - firstPositionIndex) % 3 != 0
                || firstPositionIndex == call.count()
                || (onlyNewMembers && onlyExistingMembers)) {
            throw SYNTAX;
        }
        for (int i = firstPositionIndex; i < call.count(); i += 3) {
            parsePositionScore(call, i);
        }
        addPositions(call, firstPositionIndex, onlyNewMembers, onlyExistingMembers, countsChangedMembers);
    }

    private static void addPositions(
            Call call,
            int firstPositionIndex,
            boolean onlyNewMembers,
            boolean onlyExistingMembers,
            boolean countsChangedMembers) {
        var sortedSet = call.sortedSets();
        sortedSet.openForWrite(call.at(1));
        int addedCount = 0;
        int movedCount = 0;
        for (int i = firstPositionIndex; i < call.count(); i += 3) {
            double score = parsePositionScore(call, i);
            var member = call.at(i + 2);
            double oldScore = sortedSet.score(member);
            boolean isNew = Double.isNaN(oldScore);
            if ((isNew ? onlyExistingMembers : onlyNewMembers) || score == oldScore) {
                continue;
            }
            sortedSet.put(member, score);
            addedCount += isNew ? 1 : 0;
            movedCount += isNew ? 0 : 1;
        }
        sortedSet.finishChanges(Event.ZADD);
        call.reply().integer(countsChangedMembers ? addedCount + movedCount : addedCount);
    }

    /// The score of the position given by the longitude at an index and the latitude after it.
    private static long parsePositionScore(Call call, int index) {
        double longitude = Score.parseAt(call, index);
        double latitude = Score.parseAt(call, index + 1);
        checkPosition(longitude, latitude);
        return GeoHash.encode(longitude, latitude);
    }

    /// @throws CommandException if the longitude or latitude is out of range
    static void checkPosition(double longitude, double latitude) {
        if (!GeoHash.isValidPosition(longitude, latitude)) {
            throw CommandException.invalidCoordinates(
                    GeoUnit.formatForError(longitude), GeoUnit.formatForError(latitude));
        }
    }

    final Command geopos = reads("geopos key [member [member ...]]")
            .does("Returns the longitude and latitude of places.")
            .since("3.2.0", "O(1) for each place")
            .by(this::geopos);

    /// Replies with an array: for each member an array of longitude and latitude, or nil.
    void geopos(Call call) {
        var sortedSet = call.sortedSets();
        sortedSet.open(call.at(1));
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            double score = sortedSet.score(call.at(i));
            if (Double.isNaN(score)) {
                call.reply().nilArray();
            } else {
                replyPosition(call, score);
            }
        }
    }

    static void replyPosition(Call call, double score) {
        call.reply().array(2);
        replyCoordinate(call, GeoHash.decodeLongitude(score));
        replyCoordinate(call, GeoHash.decodeLatitude(score));
    }

    private static void replyCoordinate(Call call, double degrees) {
        if (call.dialect().has(Behavior.GEO_COORDINATES_ARE_SHORTEST)) {
            call.reply().real(degrees);
        } else {
            call.reply().real(GeoUnit.formatCoordinate(degrees));
        }
    }

    final Command geohash = reads("geohash key [member [member ...]]")
            .does("Returns places as geohashes of eleven letters.")
            .since("3.2.0", "O(1) for each place")
            .by(this::geohash);

    /// Replies with an array: for each member a string or nil.
    void geohash(Call call) {
        var sortedSet = call.sortedSets();
        sortedSet.open(call.at(1));
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            double score = sortedSet.score(call.at(i));
            if (Double.isNaN(score)) {
                call.reply().nil();
            } else {
                call.reply()
                        .bulk(toBase32(GeoHash.encodeStandardGeohash(
                                GeoHash.decodeLongitude(score), GeoHash.decodeLatitude(score))));
            }
        }
    }

    /// Encodes a geohash as text. Only two bits are left for the last character; as in Redis, that character is always
    /// 0 (geo.c, geohashCommand).
    private static String toBase32(long geohashBits) {
        var letters = new StringBuilder(GEOHASH_LENGTH);
        for (int i = 1; i < GEOHASH_LENGTH; i++) {
            letters.append(
                    BASE32_ALPHABET.charAt((int) (geohashBits >>> (GEOHASH_BITS - i * BITS_PER_CHARACTER)) & 31));
        }
        return letters.append(BASE32_ALPHABET.charAt(0)).toString();
    }

    final Command geodist = reads("geodist key member1 member2 [M|KM|FT|MI]")
            .does("Returns the distance between two places.")
            .since("3.2.0", "O(1)")
            .by(this::geodist);

    /// Replies with the distance, in meters if no unit is given; nil if one of the members does not exist.
    void geodist(Call call) {
        if (call.count() > 5) {
            throw SYNTAX;
        }
        double metersPerUnit = call.count() == 5 ? GeoUnit.parseMetersPerUnit(call.at(4)) : 1;
        var sortedSet = call.sortedSets();
        sortedSet.open(call.at(1));
        double firstScore = sortedSet.score(call.at(2));
        double secondScore = sortedSet.score(call.at(3));
        if (Double.isNaN(firstScore) || Double.isNaN(secondScore)) {
            call.reply().nil();
            return;
        }
        double distanceMeters = GeoHash.distanceMeters(
                GeoHash.decodeLongitude(firstScore),
                GeoHash.decodeLatitude(firstScore),
                GeoHash.decodeLongitude(secondScore),
                GeoHash.decodeLatitude(secondScore));
        call.reply().bulk(GeoUnit.formatDistance(distanceMeters / metersPerUnit));
    }

    /// The score of the member that is the center of a search.
    static double requireMemberScore(Call call, Slice member) {
        double score = call.sortedSets().score(member);
        if (Double.isNaN(score)) {
            throw call.dialect().has(Behavior.GEO_ERROR_NAMES_MEMBER)
                    ? CommandException.quoting("ERR member %s does not exist", member)
                    : CommandException.NO_SUCH_GEO_MEMBER;
        }
        return score;
    }
}
