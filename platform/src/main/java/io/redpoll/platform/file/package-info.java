/// Files in which processes store their state.
@NullMarked
package io.redpoll.platform.file;

import org.jspecify.annotations.NullMarked;
