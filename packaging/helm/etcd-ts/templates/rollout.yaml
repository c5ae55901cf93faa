# Without --wait, Helm would report success while an updated pod crashes. A rolling update replaces
# the first pod last, so this service has an endpoint only when the update is complete.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-rollout
  {{- include "etcd.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  selector:
    statefulset.kubernetes.io/pod-name: {{ .Release.Name }}-0
    etcd-ts/checksum: {{ include "etcd.checksum" . | quote }}
  ports:
    - { name: metrics, port: 2381 }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-rollout
  {{- include "etcd.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "3"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    metadata: {{ include "etcd.podMetadata" (list . "rollout") }}
    spec:
      {{- include "etcd.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: rollout
          {{- include "etcd.container" . | nindent 10 }}
          command:
            - /bin/sh
            - -efc
            # A learner passes, because its promotion follows the upgrade.
            - |
              for host; do
                until timeout 5 wget -q -O /dev/null "http://$host:2381/readyz?exclude=non_learner"; do
                  echo "waiting for $host"; sleep 2
                done
              done
            - rollout
            - {{ .Release.Name }}-rollout.{{ .Release.Namespace }}.svc
            {{- range until (int .Values.size) }}
            - {{ $.Release.Name }}-{{ . }}.{{ include "etcd.domain" $ }}
            {{- end }}
          resources:
            requests: { cpu: 10m, memory: 32Mi }
            limits: { memory: 32Mi }
