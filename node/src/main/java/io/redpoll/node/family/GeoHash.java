package io.redpoll.node.family;

/// Converts between geographic positions and scores: 26 bits of longitude and 26 of latitude, interleaved, so that a
/// square of the grid is one range of scores. A *cell* is a square with `precisionBits` bits of longitude and of
/// latitude; these bits are its number.
final class GeoHash {
    static final double LONGITUDE_MAX = 180;

    /// The limit of the Mercator projection: EPSG:900913.
    static final double LATITUDE_MAX = 85.05112878;

    static final int PRECISION_BITS_MAX = 26;

    private static final double EARTH_RADIUS_METERS = 6372797.560856;
    private static final double MERCATOR_MAX_METERS = 20037726.37;
    private static final double RADIANS_PER_DEGREE = Math.PI / 180;

    private static final double POLAR_CIRCLE_LATITUDE = 66;
    private static final double NEAR_POLE_LATITUDE = 80;

    private GeoHash() {}

    static boolean isValidPosition(double longitude, double latitude) {
        return Math.abs(longitude) <= LONGITUDE_MAX && Math.abs(latitude) <= LATITUDE_MAX;
    }

    /// The score of a position.
    static long encode(double longitude, double latitude) {
        return cellAt(longitude, latitude, PRECISION_BITS_MAX, LATITUDE_MAX);
    }

    /// The cell that contains a position.
    static long cellAt(double longitude, double latitude, int precisionBits) {
        return cellAt(longitude, latitude, precisionBits, LATITUDE_MAX);
    }

    /// The standard geohash, whose grid covers all latitudes, with 52 bits. Scores use Redis's own grid.
    static long encodeStandardGeohash(double longitude, double latitude) {
        return cellAt(longitude, latitude, PRECISION_BITS_MAX, 90);
    }

    private static long cellAt(double longitude, double latitude, int precisionBits, double latitudeMax) {
        double scale = 1L << precisionBits;
        long longitudeCellIndex = (long) ((longitude + LONGITUDE_MAX) / (2 * LONGITUDE_MAX) * scale);
        long latitudeCellIndex = (long) ((latitude + latitudeMax) / (2 * latitudeMax) * scale);
        return spreadBits(latitudeCellIndex) | (spreadBits(longitudeCellIndex) << 1);
    }

    /// Spreads the lower 32 bits over 64 bits, with a zero bit before each.
    private static long spreadBits(long bits) {
        return Long.expand(bits & 0xffff_ffffL, 0x5555_5555_5555_5555L);
    }

    private static long longitudeIndex(long cell) {
        return Long.compress(cell, 0xaaaa_aaaa_aaaa_aaaaL);
    }

    private static long latitudeIndex(long cell) {
        return Long.compress(cell, 0x5555_5555_5555_5555L);
    }

    /// The cell that is this many cells away. Wraps around the earth.
    static long neighbourCell(long cell, int precisionBits, int eastOffset, int northOffset) {
        long mask = (1L << precisionBits) - 1;
        return spreadBits((latitudeIndex(cell) + northOffset) & mask)
                | (spreadBits((longitudeIndex(cell) + eastOffset) & mask) << 1);
    }

    static double westEdge(long cell, int precisionBits) {
        return -LONGITUDE_MAX + longitudeIndex(cell) * 1.0 / (1L << precisionBits) * (2 * LONGITUDE_MAX);
    }

    static double eastEdge(long cell, int precisionBits) {
        return -LONGITUDE_MAX + (longitudeIndex(cell) + 1) * 1.0 / (1L << precisionBits) * (2 * LONGITUDE_MAX);
    }

    static double southEdge(long cell, int precisionBits) {
        return -LATITUDE_MAX + latitudeIndex(cell) * 1.0 / (1L << precisionBits) * (2 * LATITUDE_MAX);
    }

    static double northEdge(long cell, int precisionBits) {
        return -LATITUDE_MAX + (latitudeIndex(cell) + 1) * 1.0 / (1L << precisionBits) * (2 * LATITUDE_MAX);
    }

    /// The middle of a score's cell.
    static double decodeLongitude(double score) {
        long cell = cellOfScore(score);
        double middle = (westEdge(cell, PRECISION_BITS_MAX) + eastEdge(cell, PRECISION_BITS_MAX)) / 2;
        return Math.clamp(middle, -LONGITUDE_MAX, LONGITUDE_MAX);
    }

    /// The middle of a score's cell.
    static double decodeLatitude(double score) {
        long cell = cellOfScore(score);
        double middle = (southEdge(cell, PRECISION_BITS_MAX) + northEdge(cell, PRECISION_BITS_MAX)) / 2;
        return Math.clamp(middle, -LATITUDE_MAX, LATITUDE_MAX);
    }

    /// ZADD can give a member any score. As in Redis on x86-64, a score that does not fit into 64 bits counts as 0.
    private static long cellOfScore(double score) {
        return score >= 0x1p64 ? 0 : (long) score;
    }

    /// The lowest score in a cell.
    static long lowestScoreInCell(long cell, int precisionBits) {
        return cell << (2 * (PRECISION_BITS_MAX - precisionBits));
    }

    /// The precision (`precisionBits`) at which a cell and its eight neighbours cover everything within a distance
    /// of a position.
    static int precisionBitsForRadius(double radiusMeters, double latitude) {
        if (radiusMeters == 0) {
            return PRECISION_BITS_MAX;
        }
        int precisionBits = 1;
        for (double rangeMeters = radiusMeters; rangeMeters < MERCATOR_MAX_METERS; rangeMeters *= 2) {
            precisionBits++;
        }
        precisionBits -= 2;
        if (Math.abs(latitude) > POLAR_CIRCLE_LATITUDE) {
            precisionBits--;
        }
        if (Math.abs(latitude) > NEAR_POLE_LATITUDE) {
            precisionBits--;
        }
        return Math.clamp(precisionBits, 1, PRECISION_BITS_MAX);
    }

    /// Meters along the great circle, by the haversine formula.
    static double distanceMeters(double longitude, double latitude, double otherLongitude, double otherLatitude) {
        double halfLongitudeDeltaSine =
                Trigonometry.sin((otherLongitude * RADIANS_PER_DEGREE - longitude * RADIANS_PER_DEGREE) / 2);
        if (halfLongitudeDeltaSine == 0) {
            return latitudeDistanceMeters(latitude, otherLatitude);
        }
        double latitudeRadians = latitude * RADIANS_PER_DEGREE;
        double otherLatitudeRadians = otherLatitude * RADIANS_PER_DEGREE;
        double halfLatitudeDeltaSine = Trigonometry.sin((otherLatitudeRadians - latitudeRadians) / 2);
        double haversine = halfLatitudeDeltaSine * halfLatitudeDeltaSine
                + Trigonometry.cos(latitudeRadians)
                        * Trigonometry.cos(otherLatitudeRadians)
                        * halfLongitudeDeltaSine
                        * halfLongitudeDeltaSine;
        return 2
                * EARTH_RADIUS_METERS
                * Trigonometry.asin(Math.min(1, Math.sqrt(haversine))); // rounding must not yield NaN
    }

    static double latitudeDistanceMeters(double latitude, double otherLatitude) {
        return EARTH_RADIUS_METERS * Math.abs(otherLatitude * RADIANS_PER_DEGREE - latitude * RADIANS_PER_DEGREE);
    }

    /// The degrees of longitude for a distance in meters, at a latitude.
    static double toLongitudeDegrees(double meters, double latitude) {
        return meters / EARTH_RADIUS_METERS / Trigonometry.cos(latitude * RADIANS_PER_DEGREE) / RADIANS_PER_DEGREE;
    }

    /// The degrees of latitude for a distance in meters.
    static double toLatitudeDegrees(double meters) {
        return meters / EARTH_RADIUS_METERS / RADIANS_PER_DEGREE;
    }
}
