package io.redpoll.node.family;

import static io.redpoll.node.Transcript.transcriptOfOurs;

import org.junit.jupiter.api.Test;

/// The expected replies are those of Redis 8.8.
class BoundedCounterCommandsTest {
    @Test
    void sumBeyondABoundChangesNothingUnlessItSaturates() {
        transcriptOfOurs("""
                > INCREX k UBOUND 0 EX 100
                < [:0, :0]
                > EXISTS k
                < :0
                > INCREX k BYINT 7 UBOUND 5 SATURATE
                < [:5, :5]
                > INCREX k BYINT -9 LBOUND 0
                < [:5, :0]
                > INCREX k BYINT 9223372036854775807
                < [:5, :0]
                > INCREX k BYINT 9223372036854775807 SATURATE
                < [:9223372036854775807, :9223372036854775802]
                > INCREX k UBOUND -100 SATURATE
                < -ERR applied increment would overflow
                > INCREX f BYFLOAT 2 UBOUND 1.5 SATURATE
                < […1.5, …1.5]
                > INCREX f
                < -ERR value is not an integer or out of range
                """);
    }

    @Test
    void expiryTimeIsKeptSetOrRemoved() {
        transcriptOfOurs("""
                > INCREX k EXAT 4102444800 ENX
                < [:1, :1]
                > INCREX k EX 100 ENX
                < [:2, :1]
                > INCREX k
                < [:3, :1]
                > EXPIRETIME k
                < :4102444800
                > INCREX k PERSIST
                < [:4, :1]
                > TTL k
                < :-1
                > INCREX k PXAT 1
                < [:5, :1]
                > EXISTS k
                < :0
                """);
    }

    @Test
    void invalidArgumentsAreRefused() {
        transcriptOfOurs("""
                > INCREX k BYINT 1 BYFLOAT 1
                < -ERR syntax error
                > INCREX k BYFLOAT inf
                < -ERR BYFLOAT increment cannot be Infinity
                > INCREX k LBOUND 1.5
                < -ERR LBOUND is not an integer or out of range
                > INCREX k LBOUND 2 UBOUND 1
                < -ERR LBOUND can't be greater than UBOUND
                > INCREX k ENX
                < -ERR ENX flag requires an expiration
                > EXISTS k
                < :0
                """);
    }
}
