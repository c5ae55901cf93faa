{{/* Takes the root context and a component. Only the component "member" is behind the services. */}}
{{- define "etcd.labels" -}}
{{ dict "app.kubernetes.io/name" "etcd-ts" "app.kubernetes.io/instance" (first .).Release.Name "app.kubernetes.io/component" (last .) | toJson }}
{{- end }}

{{- define "etcd.members" }}{{ include "etcd.labels" (list . "member") }}{{ end }}

{{- define "etcd.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels: {{ include "etcd.labels" (list . "cluster") }}
{{- end }}

{{- define "etcd.scheme" }}{{ if .Values.tls }}https{{ else }}http{{ end }}{{ end }}

{{- define "etcd.domain" }}{{ .Release.Name }}.{{ .Release.Namespace }}.svc{{ end }}

{{/* Only the peers' certificate has this name. The servers' has those of the pods too. */}}
{{- define "etcd.peerName" }}{{ .Release.Name }}-peer.{{ .Release.Namespace }}.svc{{ end }}

{{- define "etcd.initialCluster" }}
{{- range $i := until (int .Values.size) }}
{{- $pod := printf "%s-%d" $.Release.Name $i }}
{{- if $i }},{{ end }}{{ $pod }}={{ include "etcd.scheme" $ }}://{{ $pod }}.{{ include "etcd.domain" $ }}:2380
{{- end }}
{{- end }}

{{/* The values that the API server does not let a StatefulSet change. */}}
{{- define "etcd.immutable" }}{{ pick .Values "size" "storage" | toJson }}{{ end }}

{{/* It changes exactly when the members' pods must be replaced. */}}
{{- define "etcd.checksum" }}
{{- list (include "etcd.memberPod" . | fromYaml) .Values.podLabels .Values.podAnnotations | toJson | sha256sum | trunc 16 }}
{{- end }}

{{/* Takes the root context and a component. */}}
{{- define "etcd.podMetadata" -}}
{{- $root := first . }}
{{- $labels := merge (include "etcd.labels" . | fromJson) ($root.Values.podLabels | default dict) }}
{{- if eq (last .) "member" }}
{{- $_ := set $labels "etcd-ts/checksum" (include "etcd.checksum" $root) }}
{{- end }}
{{- dict "labels" $labels "annotations" ($root.Values.podAnnotations | default dict) | toJson }}
{{- end }}

{{/* Continues a list with the items of another. */}}
{{- define "etcd.items" }}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* What all pods have in common. */}}
{{- define "etcd.pod" -}}
automountServiceAccountToken: false
# Otherwise a service named etcd would add ETCD_ variables.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.container" -}}
image: {{ .Values.image | quote }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Variables for etcdctl, also in "kubectl exec". The servers' certificate is also its own. */}}
{{- define "etcd.etcdctl" -}}
{{- if .Values.tls }}
- { name: ETCDCTL_CACERT, value: /etc/etcd/client/ca.crt }
- { name: ETCDCTL_CERT, value: /etc/etcd/client/tls.crt }
- { name: ETCDCTL_KEY, value: /etc/etcd/client/tls.key }
{{- end }}
{{- end }}

{{- define "etcd.backupUrl" }}{{ .Values.backup.url | default "/var/lib/backup/etcd" }}{{ end }}

{{/* The members and the backup's jobs share these mounts and volumes. */}}
{{- define "etcd.mounts" -}}
- { name: scratch, mountPath: /var/lib/scratch }
{{- include "etcd.items" .Values.extraVolumeMounts }}
{{- if .Values.backup }}
- { name: backup-secret, mountPath: /etc/etcd/backup, readOnly: true }
{{- end }}
{{- if .Values.backup.claim }}
- { name: backup, mountPath: /var/lib/backup }
{{- end }}
{{- if .Values.backup.identitySecret }}
- { name: identity, mountPath: /etc/etcd/identity, readOnly: true }
{{- end }}
{{- end }}

{{- define "etcd.volumes" -}}
- { name: scratch, emptyDir: {} }
{{- include "etcd.items" .Values.extraVolumes }}
{{- with .Values.backup.authenticationSecret }}
- { name: backup-secret, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- with .Values.backup.claim }}
- { name: backup, persistentVolumeClaim: { claimName: {{ quote . }} } }
{{- end }}
{{- with .Values.backup.identitySecret }}
- { name: identity, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- end }}

{{/* The root is read-only, so etcdutl replays a backup in the scratch volume. */}}
{{- define "etcd.env" -}}
- { name: TMPDIR, value: /var/lib/scratch }
{{- include "etcd.items" .Values.extraEnv }}
{{- end }}

{{/* Takes the root context and the words of "etcdutl backup". It is the spec of a pod that runs them. */}}
{{- define "etcd.backupPod" -}}
{{- $root := first . }}
{{- include "etcd.pod" $root }}
restartPolicy: Never
containers:
  - name: backup
    {{- include "etcd.container" $root | nindent 4 }}
    command:
      - /usr/local/bin/etcdutl
      - backup
      {{- range concat (rest .) (list (include "etcd.backupUrl" $root) "--secret-file=/etc/etcd/backup/secret") }}
      - {{ quote . }}
      {{- end }}
    env:
      {{- include "etcd.env" $root | nindent 6 }}
    {{- with $root.Values.backup.credentialsSecret }}
    envFrom:
      - secretRef: { name: {{ quote . }} }
    {{- end }}
    # A check opens the same database as a member.
    resources: {{ toJson $root.Values.resources }}
    volumeMounts:
      {{- include "etcd.mounts" $root | nindent 6 }}
volumes:
  {{- include "etcd.volumes" $root | nindent 2 }}
{{- end }}
