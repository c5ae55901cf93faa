# A sample configuration: etcd --config-file etcd.yml
#
# The keys are the names of the flags (etcd --help), and those for TLS are in two maps. With a file, other flags and
# ETCD_ variables are ignored. Durations are whole numbers of nanoseconds.

name: m1
# An existing member must keep its directory. In any other, it starts as an empty store.
data-dir: /var/lib/etcd

# For remote access, listen on http://0.0.0.0:2379 and advertise this machine's address. Without TLS and
# authentication, anyone who can reach the port can read and change everything.
listen-client-urls: http://127.0.0.1:2379
advertise-client-urls: http://127.0.0.1:2379

# Old revisions are compacted after an hour, so that the database does not grow with every change.
auto-compaction-mode: periodic
auto-compaction-retention: 1h

# The size at which writes are rejected: 4 GiB.
quota-backend-bytes: 4294967296

# To require client certificates, uncomment this and change the URLs above to https://.
# client-transport-security:
#   cert-file: server.crt
#   key-file: server.key
#   client-cert-auth: true
#   trusted-ca-file: ca.crt
