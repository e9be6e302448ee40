/// The monotonic clock as an interface, and timeouts.
@NullMarked
package io.redpoll.platform.time;

import org.jspecify.annotations.NullMarked;
