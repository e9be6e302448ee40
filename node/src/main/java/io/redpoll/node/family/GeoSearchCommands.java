package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.GROWS;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.family.GeoSearch.Form;
import io.redpoll.node.store.Event;

/// Commands that find members within an area.
public final class GeoSearchCommands implements Family {
    private static final String COMPLEXITY =
            "O(N+log(M)) where N is the number of places in the squares around the area and M that of those in the area";
    private static final String ORDER_SYNTAX = "[ASC|DESC] [COUNT count [ANY]]";
    private static final String WITH_OPTIONS_SYNTAX = "[WITHCOORD] [WITHDIST] [WITHHASH]";
    private static final String UNIT_SYNTAX = "M|KM|FT|MI";
    private static final String AREA_SYNTAX = "[FROMMEMBER member|FROMLONLAT longitude:double latitude:double]"
            + " <BYRADIUS radius:double <" + UNIT_SYNTAX + ">|BYBOX width:double height:double <" + UNIT_SYNTAX
            + ">|BYPOLYGON num-vertices:integer <vertex-lon:double vertex-lat:double> [vertex-lon:double vertex-lat:double ...]>";
    private static final String STORE_SYNTAX = "[STORE destination:key|STOREDIST destination:key]";

    @Override
    public Group group() {
        return Group.GEO;
    }

    final Command geosearch = reads("geosearch key " + AREA_SYNTAX + " " + ORDER_SYNTAX + " " + WITH_OPTIONS_SYNTAX)
            .arity(-7)
            .does("Returns the places within a circle, a box or a polygon.")
            .since("6.2.0", COMPLEXITY)
            .by(this::geosearch);

    /// Replies with an array of members. With a WITH option, each item is an array of the member and, as requested, its
    /// distance from the center, its score and its coordinates.
    void geosearch(Call call) {
        GeoSearch.parse(call, Form.SEARCH).searchAndReplyOrStore(Event.GEOSEARCHSTORE);
    }

    final Command geosearchstore = writes(
                    "geosearchstore destination:key source:key " + AREA_SYNTAX + " " + ORDER_SYNTAX + " [STOREDIST]",
                    GROWS)
            .arity(-8)
            .does("Stores the places within a circle, a box or a polygon.")
            .since("6.2.0", COMPLEXITY)
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::geosearchstore);

    /// Replies with how many members were stored; if there are none, the destination is deleted.
    void geosearchstore(Call call) {
        GeoSearch.parse(call, Form.SEARCH_STORE).searchAndReplyOrStore(Event.GEOSEARCHSTORE);
    }

    final Command georadius = writes(
                    "georadius key longitude:double latitude:double radius:double <" + UNIT_SYNTAX + "> "
                            + WITH_OPTIONS_SYNTAX + " [COUNT count [ANY]] [ASC|DESC] " + STORE_SYNTAX,
                    GROWS)
            .does("Returns or stores the places within a circle.")
            .since("3.2.0", COMPLEXITY)
            .keysAfterKeywords(6, "STORE", "STOREDIST")
            .keysFoundBy((call, into) -> GeoSearch.findKeys(call, Form.RADIUS, into))
            .keyAccess(KeyAccess.READS, KeyAccess.REPLACES, KeyAccess.REPLACES)
            .by(this::georadius);

    /// Like [#geosearch(Call)]; with STORE or STOREDIST, like [#geosearchstore(Call)].
    void georadius(Call call) {
        GeoSearch.parse(call, Form.RADIUS).searchAndReplyOrStore(Event.GEORADIUSSTORE);
    }

    final Command georadiusbymember = writes(
                    "georadiusbymember key member radius:double <" + UNIT_SYNTAX + "> " + WITH_OPTIONS_SYNTAX
                            + " [COUNT count [ANY]] [ASC|DESC] " + STORE_SYNTAX,
                    GROWS)
            .does("Returns or stores the places within a circle around a place.")
            .since("3.2.0", COMPLEXITY)
            .keysAfterKeywords(5, "STORE", "STOREDIST")
            .keysFoundBy((call, into) -> GeoSearch.findKeys(call, Form.RADIUS_BY_MEMBER, into))
            .keyAccess(KeyAccess.READS, KeyAccess.REPLACES, KeyAccess.REPLACES)
            .by(this::georadiusbymember);

    /// Like [#georadius(Call)].
    void georadiusbymember(Call call) {
        GeoSearch.parse(call, Form.RADIUS_BY_MEMBER).searchAndReplyOrStore(Event.GEORADIUSSTORE);
    }

    final Command georadiusReadOnly = reads("georadius_ro key longitude:double latitude:double radius:double <"
                    + UNIT_SYNTAX + "> " + WITH_OPTIONS_SYNTAX + " [COUNT count [ANY]] [ASC|DESC]")
            .does("Returns the places within a circle.")
            .since("3.2.10", COMPLEXITY)
            .by(this::georadiusReadOnly);

    /// Like [#geosearch(Call)].
    void georadiusReadOnly(Call call) {
        GeoSearch.parse(call, Form.RADIUS_READ_ONLY).searchAndReplyOrStore(Event.GEORADIUSSTORE);
    }

    final Command georadiusbymemberReadOnly = reads("georadiusbymember_ro key member radius:double <" + UNIT_SYNTAX
                    + "> " + WITH_OPTIONS_SYNTAX + " [COUNT count [ANY]] [ASC|DESC]")
            .does("Returns the places within a circle around a place.")
            .since("3.2.10", COMPLEXITY)
            .by(this::georadiusbymemberReadOnly);

    /// Like [#geosearch(Call)].
    void georadiusbymemberReadOnly(Call call) {
        GeoSearch.parse(call, Form.RADIUS_BY_MEMBER_READ_ONLY).searchAndReplyOrStore(Event.GEORADIUSSTORE);
    }
}
