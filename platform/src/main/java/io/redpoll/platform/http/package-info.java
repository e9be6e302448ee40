/// An HTTP server with limits, and on top of it the port of nodes and sentinels for monitoring and health checks.
@NullMarked
package io.redpoll.platform.http;

import org.jspecify.annotations.NullMarked;
