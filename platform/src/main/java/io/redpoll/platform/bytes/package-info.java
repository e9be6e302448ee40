/// Raw bytes: access to off-heap memory, views of it, hashes. Code belongs here if it needs only an address and a
/// length.
@NullMarked
package io.redpoll.platform.bytes;

import org.jspecify.annotations.NullMarked;
