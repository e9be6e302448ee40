/// Ports, event loops and name lookups.
@NullMarked
package io.redpoll.platform.net;

import org.jspecify.annotations.NullMarked;
