# The Castle container image, built from the Debian package that `make deb` writes to dist:
#
#   docker build -t castle -f deploy/docker/Dockerfile dist
#   docker run --rm --network host castle demo                        the demo, at http://127.0.0.1:8080
#   docker run --entrypoint exnode castle --id 1 --data-dir node1 ...  a node
#
# The demo accepts passwords without TLS, so it listens on loopback only and needs the host network.
FROM debian:12-slim

# Fixed ids let volumes and pod security settings refer to the user. The package reuses this user.
RUN groupadd --gid 65532 castle \
  && useradd --key UID_MAX=65532 --uid 65532 --gid castle --no-create-home --home-dir /var/lib/castle \
    --shell /usr/sbin/nologin castle

COPY castle_*.deb /tmp/

# Debian packages are not pinned, so that each build picks up security fixes.
# hadolint ignore=DL3008
RUN apt-get update \
  && apt-get install -y --no-install-recommends ca-certificates curl librdkafka1 openssl python3 /tmp/castle_*.deb \
  && rm -rf /tmp/castle_*.deb /etc/castle/admin-tls.* /var/lib/apt/lists/*

USER 65532:65532
WORKDIR /var/lib/castle
VOLUME /var/lib/castle
EXPOSE 8081 9081

ENTRYPOINT ["exctl"]
CMD ["--help"]
