# See docs/guides/kubernetes.md. An empty section is off. Unknown keys are rejected.

# Required. No image is published: build one, and push it to your registry.
image: ""
imagePullSecrets: [] # [{ name: SECRET }]

# 1, 3, 5 or 7. To raise this or storage.size later, follow the guide.
size: 3

storage:
  size: 8Gi # at least twice --quota-backend-bytes, plus 1Gi for the WAL
  # className: ssd

# No CPU limit: a throttled member misses its heartbeats. The memory request defaults to the limit.
resources:
  requests: { cpu: 500m }
  limits: { memory: 1Gi }

# With "preferred", members may share a node, and then fail together.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
# An existing account, for example one with a cloud role for the backup.
serviceAccountName: ""
podLabels: {}
podAnnotations: {}

# For the members and the backup's jobs, as in a pod's env, volumes and volumeMounts.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Flags of etcd that the chart does not set, such as --auto-defrag.
extraArgs: []

# Older history is discarded. 0 turns this off, for clients that compact, such as Kubernetes.
compactionRetention: 1h

# Only members reach the peer port. The lists are those of a NetworkPolicy's "from".
networkPolicy:
  enabled: true
  clients: [{ podSelector: {} }] # this namespace
  metrics: [{ namespaceSelector: {} }] # all namespaces

# Replace a damaged database where that provably loses nothing.
autoRepair: false

# Both parts or neither. It cannot be turned on or off after the installation.
tls: {}
#   client:
#     secret: etcd-server       # has tls.crt, tls.key and ca.crt
#     issuerRef: { name: ca }   # optional: cert-manager writes the secret
#     requireCertificate: true  # false lets clients connect without one
#   peer:
#     secret: etcd-peer
#     issuerRef: { name: peer-ca }

# Requires tls. Removing it does not disable authentication.
auth: {}
#   rootPasswordSecret: etcd-root  # has password

backup: {}
#   url: s3://BUCKET/PREFIX?region=REGION
#   credentialsSecret: etcd-s3     # variables such as AWS_ACCESS_KEY_ID
#   claim: etcd-backup             # instead of url: a ReadWriteMany volume for this release alone
#   authenticationSecret: etcd-mac # required; has secret, with at least 32 random characters
#   recipients: [age1...]          # encrypt to these public keys
#   identitySecret: etcd-age       # has key.txt, with the private keys
#   retention: 72h
#   checkSchedule: "0 3 * * *"     # when to run "etcdutl backup check --depth=all --record"

monitoring:
  # These two need the Prometheus Operator.
  podMonitor: false
  rules: false
  # A ConfigMap for Grafana's sidecar. One serves all releases.
  dashboard: false
  # For these objects, so that your Prometheus selects them.
  labels: {}
