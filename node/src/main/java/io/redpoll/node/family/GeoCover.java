package io.redpoll.node.family;

import java.util.ArrayList;
import java.util.List;

/// The cells of the grid that cover a shape: the one that contains the center, and those of its eight neighbours that
/// are needed. Members are found cell by cell in the order of this list, as in Redis (geohash_helper.c,
/// geohashCalculateAreasByShapeWGS84): without ASC or DESC, a search returns members in this order.
///
/// @param step the precision of the cells: the number of bits for longitude, and also for latitude
record GeoCover(int step, List<Long> cells) {
    /// Steps to the east and to the north for each neighbour, in Redis's order.
    private static final int[][] NEIGHBOUR_OFFSETS = {
        {0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
    };

    static GeoCover of(GeoShape shape) {
        var bounds = shape.bounds();
        int step = GeoHash.stepForRadius(shape.enclosingRadiusMeters(), shape.latitude());
        long center = GeoHash.cellAt(shape.longitude(), shape.latitude(), step);
        if (step > 1 && !coversBounds(center, step, bounds)) {
            step--;
            center = GeoHash.cellAt(shape.longitude(), shape.latitude(), step);
        }
        var cells = new ArrayList<Long>();
        long last = center;
        for (var neighbour : NEIGHBOUR_OFFSETS) {
            if (step >= 2 && !isNeighbourNeeded(center, step, neighbour, bounds)) {
                continue;
            }
            long cell = GeoHash.neighbour(center, step, neighbour[0], neighbour[1]);
            // If cells are huge, several neighbours may be the same cell.
            if (cells.size() < 2 || cell != last) {
                cells.add(cell);
                last = cell;
            }
        }
        return new GeoCover(step, cells);
    }

    /// Whether a cell and its neighbours cover the bounds.
    private static boolean coversBounds(long cell, int step, double[] bounds) {
        return GeoHash.northEdge(GeoHash.neighbour(cell, step, 0, 1), step) >= bounds[3]
                && GeoHash.southEdge(GeoHash.neighbour(cell, step, 0, -1), step) <= bounds[1]
                && GeoHash.eastEdge(GeoHash.neighbour(cell, step, 1, 0), step) >= bounds[2]
                && GeoHash.westEdge(GeoHash.neighbour(cell, step, -1, 0), step) <= bounds[0];
    }

    /// A neighbour is not needed if the cell itself extends beyond the bounds on that side.
    private static boolean isNeighbourNeeded(long cell, int step, int[] neighbour, double[] bounds) {
        return !(neighbour[1] < 0 && GeoHash.southEdge(cell, step) < bounds[1])
                && !(neighbour[1] > 0 && GeoHash.northEdge(cell, step) > bounds[3])
                && !(neighbour[0] < 0 && GeoHash.westEdge(cell, step) < bounds[0])
                && !(neighbour[0] > 0 && GeoHash.eastEdge(cell, step) > bounds[2]);
    }
}
