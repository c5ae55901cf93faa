# In a checkout: docker build -f packaging/Dockerfile -t etcd-ts .
# See docs/guides/install.md.

FROM node:24-slim AS build
WORKDIR /src
COPY . .
RUN npm pack --pack-destination /usr/src

FROM node:24-slim
COPY --from=build /usr/src/etcd-ts-*.tgz /usr/src/
# Upstream's examples mount a volume at /etcd-data. A new volume inherits the directory's owner.
# hadolint ignore=DL3016
RUN npm install --global --prefix /usr/local --offline --ignore-scripts /usr/src/etcd-ts-*.tgz \
 && install --directory --owner=10001 --group=10001 --mode=0700 /var/lib/etcd /etcd-data
WORKDIR /var/lib/etcd
# A start and a restart fill the compile cache, which the image's user cannot write.
# hadolint ignore=DL3001
RUN for run in start restart; do \
      etcd --log-level=error --unsafe-no-fsync & \
      etcdctl --command-timeout=2m put $run value && sleep 1 && kill $! && wait || exit; \
    done && rm -r default.etcd
USER 10001:10001
EXPOSE 2379 2380
# As in upstream's image, there is no entry point and no ETCD_ variable: flags would conflict with them.
ENTRYPOINT []
CMD ["/usr/local/bin/etcd"]
