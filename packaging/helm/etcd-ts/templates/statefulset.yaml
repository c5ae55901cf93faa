# Only a member without data uses this list.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-members
  {{- include "etcd.metadata" . | nindent 2 }}
data:
  ETCD_INITIAL_CLUSTER: {{ include "etcd.initialCluster" . | quote }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  {{- include "etcd.metadata" . | nindent 2 }}
  annotations: { etcd-ts/immutable: {{ include "etcd.immutable" . | quote }} }
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.size }}
  # One pod alone never becomes ready.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{ include "etcd.members" . }}
  template:
    metadata: {{ include "etcd.podMetadata" (list . "member") }}
    spec:
      {{- include "etcd.memberPod" . | nindent 6 }}
  volumeClaimTemplates:
    - metadata:
        name: data
        # This template is immutable, so the API server rejects other members where checks.yaml
        # does not run, as in a rollback.
        annotations: { etcd-ts/initial-cluster: {{ include "etcd.initialCluster" . | quote }} }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.storage.size }} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  {{- include "etcd.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "etcd.members" . }}
