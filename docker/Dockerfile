# The raftpool image. Build it from the repository root, with the whole repository as context:
#   docker build --file docker/Dockerfile --build-arg RAFTPOOL_REVISION="$(git rev-parse HEAD)" --tag raftpool:0.12.0 .

FROM node:26-trixie-slim AS node

FROM rust:1.100-trixie AS build
SHELL ["/bin/bash", "-o", "pipefail", "-c"]
# Package versions are not pinned; rebuild the image to pick up security fixes.
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install --yes --no-install-recommends cmake libatomic1 libclang-dev \
    && rm -rf /var/lib/apt/lists/*
# Debian's Node.js is too old.
COPY --from=node /usr/local /usr/local
WORKDIR /source
COPY . .
# RocksDB is built once and cached. The binary is copied out in the same step, because the cache is
# not part of the image.
# RAFTPOOL_REVISION is the commit for `raftpool --version`, because the context has no .git.
ARG RAFTPOOL_REVISION
ENV RAFTPOOL_CACHE=/cache/raftpool npm_config_cache=/cache/npm
RUN --mount=type=cache,target=/cache \
    --mount=type=cache,target=/usr/local/cargo/registry \
    make release && install -D --strip "$RAFTPOOL_CACHE/target/release/raftpool" /out/raftpool

FROM debian:trixie-slim
# curl runs the health check. The binary links against libstdc++ for RocksDB and RandomX.
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates curl libstdc++6 \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --uid 10001 --user-group --no-create-home --shell /usr/sbin/nologin raftpool \
    # New volumes inherit the owner and mode of their mount point.
    && install -d -o raftpool -g raftpool -m 0700 \
        /var/lib/raftpool
COPY --from=build /out/raftpool /usr/local/bin/raftpool
USER 10001:10001
WORKDIR /var/lib/raftpool
VOLUME /var/lib/raftpool
# Ports for miners, cluster peers, the API, and health checks and metrics.
EXPOSE 5077 5078 8000 8001
# The port must match `[health] listen`.
ENV RAFTPOOL_READY_URL="http://127.0.0.1:8001/readyz?for=stratum"
# The shell form is needed to expand the variable.
# hadolint ignore=DL3025
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s --retries=3 \
    CMD curl --fail --silent --show-error --output /dev/null "$RAFTPOOL_READY_URL"
# The node drains on SIGTERM, and handles the signal even when it runs as PID 1.
STOPSIGNAL SIGTERM
ENTRYPOINT ["raftpool"]
CMD ["run", "/etc/raftpool/raftpool.toml"]
