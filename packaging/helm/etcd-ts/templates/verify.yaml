{{- if .Values.backup.verifySchedule }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-verify
  {{- include "etcd.metadata" . | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.verifySchedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        metadata:
          labels: {{ include "etcd.labels" (list . "verify") }}
        spec:
          {{- include "etcd.pod" . | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: verify
              {{- include "etcd.container" . | nindent 14 }}
              command:
                - /usr/local/bin/etcdutl
                - backup
                - verify
                - {{ include "etcd.backupUrl" . | quote }}
                - --record
                {{- if .Values.backup.identitySecret }}
                - --identity-file=/etc/etcd/identity/key.txt
                {{- end }}
              env:
                - { name: TMPDIR, value: /var/lib/etcd }
              {{- with .Values.backup.credentialsSecret }}
              envFrom:
                - secretRef: { name: {{ quote . }} }
              {{- end }}
              # It opens the same database as a member.
              resources: {{ toJson .Values.resources }}
              volumeMounts:
                - { name: scratch, mountPath: /var/lib/etcd }
                {{- include "etcd.backupMounts" . | indent 16 }}
          volumes:
            - { name: scratch, emptyDir: {} }
            {{- include "etcd.backupVolumes" . | indent 12 }}
{{- end }}
