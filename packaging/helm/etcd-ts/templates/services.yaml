apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  {{- include "etcd.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # No member is ready until it has found the others.
  publishNotReadyAddresses: true
  selector: {{ include "etcd.members" . }}
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: metrics, port: 2381 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-client
  {{- include "etcd.metadata" . | nindent 2 }}
spec:
  selector: {{ include "etcd.members" . }}
  ports:
    - { name: client, port: 2379 }
