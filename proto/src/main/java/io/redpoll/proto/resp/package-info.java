/// RESP2 and RESP3: reading requests and writing replies, and a client that reads replies within limits.
@NullMarked
package io.redpoll.proto.resp;

import org.jspecify.annotations.NullMarked;
