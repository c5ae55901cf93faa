# In a checkout: docker build -f packaging/Dockerfile -t etcd-ts .
# See docs/guides/install.md.

# The release workflow builds in this image too, so it fixes the archive's Node and C library.
FROM node:26.11.1-bookworm@sha256:f1233c415b41ffcf237c717b3dea92e9d4ea006e0e4c71edcb790605d74f5404 AS build
WORKDIR /src
COPY . .
RUN scripts/run dev/tools/src/release/assemble.ts "$(command -v node)" /usr/local/lib/etcd-ts

# `--build-context archive=DIRECTORY` replaces this stage with an unpacked archive of a release.
FROM scratch AS archive
COPY --from=build /usr/local/lib/etcd-ts /

FROM busybox:1.37.0-musl@sha256:5cec3fc171c87218698e85a52af7087de727372aae264a787b8112901a5b0092
COPY --from=archive / /usr/local/lib/etcd-ts
# Upstream's examples mount a volume at /etcd-data. A new volume inherits the directory's owner.
RUN mkdir -p /usr/local/bin /var/lib/etcd /etcd-data \
 && ln -sf /usr/local/lib/etcd-ts/etcd /usr/local/lib/etcd-ts/etcdctl /usr/local/lib/etcd-ts/etcdutl /usr/local/bin \
 && chown 10001:10001 /var/lib/etcd /etcd-data \
 && chmod 0700 /var/lib/etcd /etcd-data
WORKDIR /var/lib/etcd
USER 10001:10001
EXPOSE 2379 2380
# As in upstream's image, there is no entry point and no ETCD_ variable: flags would conflict with them.
ENTRYPOINT []
CMD ["/usr/local/bin/etcd"]
