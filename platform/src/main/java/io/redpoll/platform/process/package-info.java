/// The process on its machine: running in the background or under systemd, its log file, and the size of its heap.
@NullMarked
package io.redpoll.platform.process;

import org.jspecify.annotations.NullMarked;
