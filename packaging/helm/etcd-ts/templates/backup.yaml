{{- if .Values.backup }}
# Marks a new location. It leaves one that has a backup as it is.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-backup-init
  {{- include "etcd.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    metadata: {{ include "etcd.podMetadata" (list . "backup") }}
    spec:
      {{- include "etcd.backupPod" (list . "init") | nindent 6 }}
{{- end }}
{{- if .Values.backup.checkSchedule }}
{{- $words := list . "check" "--depth=all" "--record" }}
{{- if .Values.backup.identitySecret }}
{{- $words = append $words "--identity-file=/etc/etcd/identity/key.txt" }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup-check
  {{- include "etcd.metadata" . | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.checkSchedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        metadata: {{ include "etcd.podMetadata" (list . "backup") }}
        spec:
          {{- include "etcd.backupPod" $words | nindent 10 }}
{{- end }}
