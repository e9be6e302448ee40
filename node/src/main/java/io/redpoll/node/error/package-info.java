/// The error replies that a client can get, with their exact texts. Sessions and commands both throw them.
@NullMarked
package io.redpoll.node.error;

import org.jspecify.annotations.NullMarked;
