# A configuration file to begin with: etcd --config-file etcd.yml
#
# The keys are the names of the flags (etcd --help), and those for TLS are in two maps. With a file, other flags and
# ETCD_ variables are ignored. Durations are whole numbers of nanoseconds.

name: m1
# Relative to the working directory, which is /var/lib/etcd under the systemd unit and in the container.
data-dir: m1.etcd

# Where clients connect, and the advertised address. For other machines: http://0.0.0.0:2379 here, and the
# address of this one below. Until "etcdctl auth enable", whoever reaches the port may read and change everything.
listen-client-urls: http://127.0.0.1:2379
advertise-client-urls: http://127.0.0.1:2379

# Old revisions are compacted after an hour, so that the database does not grow with every change.
auto-compaction-mode: periodic
auto-compaction-retention: 1h

# The size at which writes are rejected: 4 GiB.
quota-backend-bytes: 4294967296

# Clients with a certificate of this authority only; the addresses above begin with https:// then.
# client-transport-security:
#   cert-file: server.crt
#   key-file: server.key
#   client-cert-auth: true
#   trusted-ca-file: ca.crt
