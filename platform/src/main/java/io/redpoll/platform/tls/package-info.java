/// TLS for clients and for connections to other servers: certificates, keys and ciphers, and reading the files again
/// when they change.
@NullMarked
package io.redpoll.platform.tls;

import org.jspecify.annotations.NullMarked;
