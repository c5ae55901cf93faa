{{- /* What values.schema.json cannot express or explain. This file has no output. */}}

{{- /* Each volume lists the members at its creation, and the longest list is the current one. */}}
{{- $members := "" }}
{{- range $i := until 7 }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $.Release.Name $i) }}
{{- $listed := dig "metadata" "annotations" "etcd-ts/initial-cluster" "" $claim }}
{{- if gt (len $listed) (len $members) }}{{ $members = $listed }}{{ end }}
{{- end }}
{{- if $members }}
{{- $added := sub (int .Values.size) (len (splitList "," $members)) }}
{{- if or (not (hasPrefix $members (include "etcd.initialCluster" .))) (gt $added 2) }}
{{- fail (printf "size can only grow by two, and the use of tls cannot change: the cluster has the members %s" $members) }}
{{- else if and $added (not (lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-bootstrapped"))) }}
{{- fail "size cannot grow before the installation is complete, since new pods could form a second cluster: upgrade with the old size first" }}
{{- end }}
{{- end }}

{{- $current := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "metadata" "annotations" "etcd-ts/immutable" "" }}
{{- if and $current (ne $current (include "etcd.immutable" .)) }}
{{- fail (printf "the StatefulSet has %s: to change that, follow \"Grow\" in docs/guides/kubernetes.md" $current) }}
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
  "(listen|advertise)-.*" "initial-(cluster|advertise).*" "auto-repair" "auto-compaction-retention" "max-learners"
  "backup-(url|secret-file|recipients|identity-file|retention)" "peer-skip-client-san-verification" "peer-cert-allowed-.*"
  "(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth|auto-tls)" }}
{{- $flags := .Values.extraArgs | default list }}
{{- range .Values.extraEnv }}
{{- if hasPrefix "ETCD_" .name }}
{{- $flags = append $flags (trimPrefix "ETCD_" .name | lower | replace "_" "-" | print "--") }}
{{- end }}
{{- end }}
{{- range $flags }}
{{- if regexMatch (printf "^--(%s)(=|$)" (join "|" $reserved)) . }}
{{- fail (printf "extraArgs and extraEnv cannot have %s" .) }}
{{- else if and (hasPrefix "--backup-" .) (not $.Values.backup) }}
{{- fail (printf "extraArgs or extraEnv has %s, but backup is not set" .) }}
{{- end }}
{{- end }}

{{- range $label, $_ := .Values.podLabels }}
{{- if hasKey (include "etcd.members" $ | fromJson) $label }}
{{- fail (printf "podLabels cannot have %s" $label) }}
{{- end }}
{{- end }}
