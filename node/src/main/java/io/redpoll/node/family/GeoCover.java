package io.redpoll.node.family;

import java.util.ArrayList;
import java.util.List;

/// The cells of the grid that cover a shape: the one that contains the center, and those of its eight neighbours that
/// are needed. Members are found cell by cell in the order of this list, as in Redis (geohash_helper.c,
/// geohashCalculateAreasByShapeWGS84): without ASC or DESC, a search returns members in this order.
///
/// @param precisionBits the precision of the cells: the number of bits for longitude, and also for latitude
record GeoCover(int precisionBits, List<Long> cells) {
    /// Steps to the east and to the north for each neighbour, in Redis's order.
    private static final int[][] NEIGHBOUR_OFFSETS = {
        {0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
    };

    static GeoCover of(GeoShape shape) {
        var bounds = shape.bounds();
        int precisionBits = GeoHash.precisionBitsForRadius(shape.enclosingRadiusMeters(), shape.latitude());
        long centerCell = GeoHash.cellAt(shape.longitude(), shape.latitude(), precisionBits);
        if (precisionBits > 1 && !coversBounds(centerCell, precisionBits, bounds)) {
            precisionBits--;
            centerCell = GeoHash.cellAt(shape.longitude(), shape.latitude(), precisionBits);
        }
        var cells = new ArrayList<Long>();
        long lastAddedCell = centerCell;
        for (var neighbourOffset : NEIGHBOUR_OFFSETS) {
            if (precisionBits >= 2 && !isNeighbourNeeded(centerCell, precisionBits, neighbourOffset, bounds)) {
                continue;
            }
            long cell = GeoHash.neighbourCell(centerCell, precisionBits, neighbourOffset[0], neighbourOffset[1]);
            // If cells are huge, several neighbours may be the same cell.
            if (cells.size() < 2 || cell != lastAddedCell) {
                cells.add(cell);
                lastAddedCell = cell;
            }
        }
        return new GeoCover(precisionBits, cells);
    }

    /// Whether a cell and its neighbours cover the bounds.
    private static boolean coversBounds(long cell, int precisionBits, double[] bounds) {
        return GeoHash.northEdge(GeoHash.neighbourCell(cell, precisionBits, 0, 1), precisionBits) >= bounds[3]
                && GeoHash.southEdge(GeoHash.neighbourCell(cell, precisionBits, 0, -1), precisionBits) <= bounds[1]
                && GeoHash.eastEdge(GeoHash.neighbourCell(cell, precisionBits, 1, 0), precisionBits) >= bounds[2]
                && GeoHash.westEdge(GeoHash.neighbourCell(cell, precisionBits, -1, 0), precisionBits) <= bounds[0];
    }

    /// A neighbour is not needed if the cell itself extends beyond the bounds on that side.
    private static boolean isNeighbourNeeded(long cell, int precisionBits, int[] neighbourOffset, double[] bounds) {
        return !(neighbourOffset[1] < 0 && GeoHash.southEdge(cell, precisionBits) < bounds[1])
                && !(neighbourOffset[1] > 0 && GeoHash.northEdge(cell, precisionBits) > bounds[3])
                && !(neighbourOffset[0] < 0 && GeoHash.westEdge(cell, precisionBits) < bounds[0])
                && !(neighbourOffset[0] > 0 && GeoHash.eastEdge(cell, precisionBits) > bounds[2]);
    }
}
