package io.redpoll.node.family;

/// An area of the earth in which a search looks for members, around a center.
sealed interface GeoShape {
    double longitude();

    double latitude();

    /// The unit of distances, in meters.
    double metersPerUnit();

    /// Whether a position is inside.
    boolean contains(double otherLongitude, double otherLatitude);

    /// The radius of a circle around the center that contains the whole area.
    double enclosingRadiusMeters();

    /// West, south, east and north limits of the area.
    double[] bounds();

    /// The distance of a position from the center, in meters.
    default double metersFromCenter(double otherLongitude, double otherLatitude) {
        return GeoHash.distanceMeters(longitude(), latitude(), otherLongitude, otherLatitude);
    }

    private static double[] boundsAround(
            double longitude, double latitude, double halfWidthMeters, double halfHeightMeters) {
        double halfHeightDegrees = GeoHash.toLatitudeDegrees(halfHeightMeters);
        // A distance spans more degrees of longitude nearer to a pole, so use the edge that is nearer to a pole.
        double halfWidthDegrees = GeoHash.toLongitudeDegrees(
                halfWidthMeters, latitude < 0 ? latitude - halfHeightDegrees : latitude + halfHeightDegrees);
        return new double[] {
            longitude - halfWidthDegrees,
            latitude - halfHeightDegrees,
            longitude + halfWidthDegrees,
            latitude + halfHeightDegrees
        };
    }

    /// All positions within a distance of the center.
    ///
    /// @param radius the radius, in units of `metersPerUnit` meters
    record Circle(double longitude, double latitude, double radius, double metersPerUnit) implements GeoShape {
        @Override
        public boolean contains(double otherLongitude, double otherLatitude) {
            return metersFromCenter(otherLongitude, otherLatitude) <= radius * metersPerUnit;
        }

        @Override
        public double enclosingRadiusMeters() {
            return radius * metersPerUnit;
        }

        @Override
        public double[] bounds() {
            return boundsAround(longitude, latitude, radius * metersPerUnit, radius * metersPerUnit);
        }
    }

    /// All positions that are at most half the width and half the height away from the center.
    ///
    /// @param width the size from west to east, in units of `metersPerUnit` meters
    /// @param height the size from south to north, in the same unit
    record Box(double longitude, double latitude, double width, double height, double metersPerUnit)
            implements GeoShape {
        @Override
        public boolean contains(double otherLongitude, double otherLatitude) {
            return GeoHash.latitudeDistanceMeters(otherLatitude, latitude) <= height * metersPerUnit / 2
                    && GeoHash.distanceMeters(otherLongitude, otherLatitude, longitude, otherLatitude)
                            <= width * metersPerUnit / 2;
        }

        @Override
        public double enclosingRadiusMeters() {
            return Math.sqrt(width / 2 * (width / 2) + height / 2 * (height / 2)) * metersPerUnit;
        }

        @Override
        public double[] bounds() {
            return boundsAround(longitude, latitude, width * metersPerUnit / 2, height * metersPerUnit / 2);
        }
    }

    /// An area enclosed by corners, the last joined to the first. Its center is the mean of its corners.
    final class Polygon implements GeoShape {
        private static final double RADIANS_PER_DEGREE = Math.PI / 180;

        private final double longitude;
        private final double latitude;

        /// Longitude and latitude of each corner.
        private final double[] cornerCoordinates;

        private Polygon(double longitude, double latitude, double[] cornerCoordinates) {
            this.longitude = longitude;
            this.latitude = latitude;
            this.cornerCoordinates = cornerCoordinates;
        }

        @Override
        public double longitude() {
            return longitude;
        }

        @Override
        public double latitude() {
            return latitude;
        }

        static Polygon of(double[] corners) {
            double x = 0;
            double y = 0;
            double z = 0;
            for (int i = 0; i < corners.length; i += 2) {
                double longitude = corners[i] * RADIANS_PER_DEGREE;
                double latitude = corners[i + 1] * RADIANS_PER_DEGREE;
                x += Math.cos(latitude) * Math.cos(longitude);
                y += Math.cos(latitude) * Math.sin(longitude);
                z += Math.sin(latitude);
            }
            return new Polygon(
                    Math.atan2(y, x) / RADIANS_PER_DEGREE,
                    Math.atan2(z, Math.sqrt(x * x + y * y)) / RADIANS_PER_DEGREE,
                    corners);
        }

        @Override
        public double metersPerUnit() {
            return 1;
        }

        /// A position is inside if a ray from it to the east crosses the border an odd number of times.
        @Override
        public boolean contains(double otherLongitude, double otherLatitude) {
            boolean isInside = false;
            int previousIndex = cornerCoordinates.length - 2;
            for (int i = 0; i < cornerCoordinates.length; previousIndex = i, i += 2) {
                double fromLatitude = cornerCoordinates[i + 1];
                double toLatitude = cornerCoordinates[previousIndex + 1];
                if (fromLatitude > otherLatitude != toLatitude > otherLatitude) {
                    double edgeFraction = (otherLatitude - fromLatitude) / (toLatitude - fromLatitude);
                    isInside ^= otherLongitude
                            < cornerCoordinates[i]
                                    + edgeFraction * (cornerCoordinates[previousIndex] - cornerCoordinates[i]);
                }
            }
            return isInside;
        }

        @Override
        public double enclosingRadiusMeters() {
            var bounds = bounds();
            double radiusMeters = 0;
            for (int i = 0; i < 4; i++) {
                radiusMeters = Math.max(radiusMeters, metersFromCenter(bounds[i & 2], bounds[1 + ((i & 1) << 1)]));
            }
            return radiusMeters;
        }

        @Override
        public double[] bounds() {
            var bounds =
                    new double[] {cornerCoordinates[0], cornerCoordinates[1], cornerCoordinates[0], cornerCoordinates[1]
                    };
            for (int i = 0; i < cornerCoordinates.length; i += 2) {
                bounds[0] = Math.min(bounds[0], cornerCoordinates[i]);
                bounds[1] = Math.min(bounds[1], cornerCoordinates[i + 1]);
                bounds[2] = Math.max(bounds[2], cornerCoordinates[i]);
                bounds[3] = Math.max(bounds[3], cornerCoordinates[i + 1]);
            }
            return bounds;
        }
    }
}
