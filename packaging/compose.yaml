# Three members on one machine, for development: docker compose -f packaging/compose.yaml up --wait
# There is no TLS or authentication, so the ports are published on the loopback address only.

name: etcd

x-member: &member
  build:
    context: ..
    dockerfile: packaging/Dockerfile
  restart: on-failure
  read_only: true
  cap_drop: [ALL]
  stop_grace_period: 30s
  environment:
    ETCD_DATA_DIR: /var/lib/etcd
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
  healthcheck:
    # etcdctl would need a password once authentication is enabled.
    test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:2379/readyz"]
    interval: 10s
    timeout: 10s
    start_period: 1m

services:
  m1:
    <<: *member
    command: etcd --name=m1 --advertise-client-urls=http://m1:2379 --initial-advertise-peer-urls=http://m1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/var/lib/etcd"]
  m2:
    <<: *member
    command: etcd --name=m2 --advertise-client-urls=http://m2:2379 --initial-advertise-peer-urls=http://m2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["m2:/var/lib/etcd"]
  m3:
    <<: *member
    command: etcd --name=m3 --advertise-client-urls=http://m3:2379 --initial-advertise-peer-urls=http://m3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["m3:/var/lib/etcd"]

volumes:
  m1:
  m2:
  m3:
