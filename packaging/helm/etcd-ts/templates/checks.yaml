{{- /* What values.schema.json cannot express or explain. This file has no output. */}}

{{- /* What an earlier installation has left. Beside its volumes, new members would form a second cluster. */}}
{{- $kept := list (lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-bootstrapped")) }}
{{- range $i := until 7 }}
{{- $kept = append $kept (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $.Release.Name $i)) }}
{{- end }}
{{- range $kept }}
{{- $existing := dig "metadata" "annotations" "etcd-ts/initial-cluster" "" . }}
{{- if and $existing (ne $existing (include "etcd.initialCluster" $)) }}
{{- fail (printf "size and the use of tls cannot change: the cluster has the members %s" $existing) }}
{{- end }}
{{- end }}

{{- if not .Values.image }}
{{- fail "image is required: build one with packaging/Dockerfile, and push it to your registry" }}
{{- end }}

{{- if and .Values.auth (not .Values.tls) }}
{{- fail "auth requires tls: without it, the peer port gives full control to anyone" }}
{{- end }}

{{- if and .Values.tls (eq .Values.tls.client.secret .Values.tls.peer.secret) }}
{{- fail "tls.client.secret and tls.peer.secret must differ: a peer certificate gives full control" }}
{{- end }}

{{- /* Flags that the chart sets, or that are unsafe for every member at every start. */}}
{{- $reserved := list
  "name" "data-dir" "wal-dir" "config-file" "discovery-.*" "force-new-cluster" "strict-reconfig-check"
  "(listen|advertise)-.*" "initial-(cluster|advertise).*" "auto-repair"
  "backup-(url|secret-file|recipients|identity-file|retention)" "peer-skip-client-san-verification" "peer-cert-allowed-.*"
  "(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth|auto-tls)" }}
{{- range .Values.extraArgs }}
{{- if regexMatch (printf "^--(%s)(=|$)" (join "|" $reserved)) . }}
{{- fail (printf "extraArgs cannot have %s" .) }}
{{- else if and (hasPrefix "--backup-" .) (not $.Values.backup) }}
{{- fail (printf "extraArgs has %s, but backup is not set" .) }}
{{- end }}
{{- end }}
