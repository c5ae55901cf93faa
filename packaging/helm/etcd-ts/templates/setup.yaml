# Waits until the cluster has formed, and enables authentication. It can be repeated after any step.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-setup
  {{- include "etcd.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    metadata: {{ include "etcd.podMetadata" (list . "setup") }}
    spec:
      {{- include "etcd.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: setup
          {{- include "etcd.container" . | nindent 10 }}
          command:
            - /bin/sh
            - -efc
            - |
              etcdctl() { /usr/local/bin/etcdctl --dial-timeout=1m --command-timeout=1m "$@"; }
              {{- if .Values.auth }}
              # This drops the end of the line. etcdctl would read a password only up to a space.
              IFS=`printf ' \t\n\r'`
              set -- $PASSWORD
              [ $# = 1 ] || { echo "the root password must be one word" >&2; exit 1; }
              export ETCDCTL_USER="root:$1"
              status=`etcdctl auth status`
              case $status in *"Status: true"*) exit; esac
              printf '%s\n' "$1" | etcdctl user add root --interactive=false ||
                printf '%s\n' "$1" | etcdctl user passwd root --interactive=false
              etcdctl user grant-role root root
              etcdctl auth enable
              {{- else }}
              etcdctl auth status
              {{- end }}
          env:
            - name: ETCDCTL_ENDPOINTS
              value: {{ include "etcd.scheme" . }}://{{ .Release.Name }}-client.{{ .Release.Namespace }}.svc:2379
            {{- include "etcd.etcdctl" . | indent 12 }}
            {{- with .Values.auth.rootPasswordSecret }}
            - name: PASSWORD
              valueFrom: { secretKeyRef: { name: {{ quote . }}, key: password } }
            {{- end }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
      {{- with .Values.tls }}
          volumeMounts:
            - { name: client, mountPath: /etc/etcd/client, readOnly: true }
      volumes:
        - { name: client, secret: { secretName: {{ quote .client.secret }} } }
      {{- end }}
{{- if not (lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-bootstrapped")) }}
---
# Created after the job. From then on, a pod without data does not bootstrap, even if it reaches no
# peer: it would forget its votes, and two such pods would form an empty cluster.
# As a hook, this outlives the release, like the volumes. Helm deletes a hook before it creates it
# again, so an upgrade must leave this one out.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-bootstrapped
  {{- include "etcd.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
data:
  ETCD_INITIAL_CLUSTER_STATE: existing
{{- end }}
