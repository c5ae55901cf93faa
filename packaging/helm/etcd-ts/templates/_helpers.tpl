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

{{- define "etcd.backupMounts" -}}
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

{{- define "etcd.backupVolumes" -}}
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
      - { name: TMPDIR, value: /var/lib/etcd }
    {{- with $root.Values.backup.credentialsSecret }}
    envFrom:
      - secretRef: { name: {{ quote . }} }
    {{- end }}
    # A check opens the same database as a member.
    resources: {{ toJson $root.Values.resources }}
    volumeMounts:
      - { name: scratch, mountPath: /var/lib/etcd }
      {{- include "etcd.backupMounts" $root | indent 6 }}
volumes:
  - { name: scratch, emptyDir: {} }
  {{- include "etcd.backupVolumes" $root | indent 2 }}
{{- end }}
