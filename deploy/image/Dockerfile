# Maven puts this file and what it needs into deploy/target/image: see docs/containers.md.
#
# BASE needs Java 25, bash and setpriv. With TRAIN=0 there are no caches of classes, and starts take twice as long: for
# building on an emulated processor.
ARG BASE=eclipse-temurin:25-jre
FROM ${BASE} AS unpacked
ADD redpoll.tar.gz /unpacked/
# The archive has native libraries for two kinds of processors.
RUN [ "$(uname -m)" = x86_64 ] && other=aarch_64 || other=x86_64; rm /unpacked/redpoll-*/lib/*[_-]$other.*

FROM ${BASE}

RUN command -v redis-cli || { apt-get update && apt-get install -y --no-install-recommends redis-tools \
    && rm -rf /var/lib/apt/lists/* /usr/bin/redis-check-*; }
COPY --from=unpacked /unpacked/ /opt/
ARG TRAIN=1
RUN ln -s /opt/redpoll-* /opt/redpoll \
    && ln -s /opt/redpoll/bin/redpoll-* /opt/redpoll/bin/cluster-cli /usr/local/bin/ \
    && ln -s redpoll-node /usr/local/bin/redis-server \
    && ln -s redpoll-node /usr/local/bin/valkey-server \
    && ln -s redpoll-sentinel /usr/local/bin/redis-sentinel \
    && ln -s redpoll-sentinel /usr/local/bin/valkey-sentinel \
    && ln -s "$(command -v redis-cli)" /usr/local/bin/valkey-cli \
    && { [ "$TRAIN" = 0 ] || /opt/redpoll/bin/train; }
COPY redis-check /usr/local/bin/
RUN cd /usr/local/bin && chmod 755 redis-check \
    && for name in redis-check-aof redis-check-rdb valkey-check-aof valkey-check-rdb; do ln -s redis-check $name; done
COPY docker-entrypoint.sh /usr/local/bin/
RUN chmod 755 /usr/local/bin/docker-entrypoint.sh && mkdir -p /data && chown 999:0 /data && chmod 1777 /data

# As in the images of Redis: in protected mode, a published port would refuse everybody, and so would other containers.
ENV REDPOLL_DEFAULT_PROTECTED_MODE=no
# What cluster-cli asks by default.
ENV REDPOLL_NODE=127.0.0.1:6379

ARG VERSION=unknown
ARG REVISION=unknown
ARG SOURCE=unknown
LABEL org.opencontainers.image.title="Redpoll" \
    org.opencontainers.image.description="A distributed data store for Redis clients" \
    org.opencontainers.image.version="${VERSION}" \
    org.opencontainers.image.revision="${REVISION}" \
    org.opencontainers.image.source="${SOURCE}"

VOLUME /data
WORKDIR /data
EXPOSE 6379
# While it loads its data, a node is starting, not unhealthy.
HEALTHCHECK --interval=5s --timeout=10s --start-period=1h CMD ["redpoll-health"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["redpoll-node"]
