# Builds rldb from source. Dockerfile.prebuilt takes a binary that is there already,
# for machines that can pull no base image.
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
# The context has no .git. For a commit in rldb --version, pass --build-arg COMMIT=$(git rev-parse HEAD).
ARG COMMIT
RUN CGO_ENABLED=0 go build -trimpath -o /image/rldb \
    -ldflags "-X github.com/rldb/rldb/internal/version.linkedCommit=$COMMIT" . && mkdir -p /image/data
# For back-ups to object storage.
RUN install -D -m 644 -t /image/etc/ssl/certs /etc/ssl/certs/ca-certificates.crt

FROM scratch
# 65532 is the number that distroless images call nonroot. A new volume at /data
# takes its owner from here.
COPY --from=build --chown=65532:65532 /image /
USER 65532:65532
ENV RLDB_DIR=/data
VOLUME /data
EXPOSE 6379 16379 26379
HEALTHCHECK --interval=5s --timeout=4s --start-period=20s CMD ["/rldb", "ping"]
ENTRYPOINT ["/rldb"]
