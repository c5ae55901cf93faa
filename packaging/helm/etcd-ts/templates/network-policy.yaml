{{- if .Values.networkPolicy.enabled }}
{{- /* The chart's jobs come first in each list, also because an empty list would admit everyone. */}}
{{- $own := dict "podSelector" (dict "matchLabels" (omit (include "etcd.members" . | fromJson) "app.kubernetes.io/component")) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  {{- include "etcd.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "etcd.members" . }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }]
      from: {{ prepend .Values.networkPolicy.clients $own | toJson }}
    - ports: [{ port: 2380 }]
      from: [{ podSelector: { matchLabels: {{ include "etcd.members" . }} } }]
    - ports: [{ port: 2381 }]
      from: {{ prepend .Values.networkPolicy.metrics $own | toJson }}
{{- end }}
