{{- range $side, $tls := .Values.tls }}
{{- if $tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $.Release.Name }}-{{ $side }}
  {{- include "etcd.metadata" $ | nindent 2 }}
spec:
  secretName: {{ quote $tls.secret }}
  issuerRef: {{ toJson $tls.issuerRef }}
  commonName: {{ $.Release.Name }}-{{ $side }}
  privateKey: { algorithm: ECDSA }
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - "*.{{ include "etcd.domain" $ }}"
    {{- if eq $side "client" }}
    - {{ $.Release.Name }}-client
    - {{ $.Release.Name }}-client.{{ $.Release.Namespace }}
    - {{ $.Release.Name }}-client.{{ $.Release.Namespace }}.svc
    - {{ $.Release.Name }}-client.{{ $.Release.Namespace }}.svc.cluster.local
    - localhost
  ipAddresses: [127.0.0.1]
    {{- else }}
    - {{ include "etcd.peerName" $ }}
    {{- end }}
{{- end }}
{{- end }}
