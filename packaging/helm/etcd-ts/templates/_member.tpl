{{/* The spec of a member's pod. It does not depend on the size, so growth restarts no member. */}}
{{- define "etcd.memberPod" -}}
{{- $scheme := include "etcd.scheme" . }}
{{- $host := printf "$(POD).%s" (include "etcd.domain" .) }}
{{- include "etcd.pod" . }}
affinity:
  podAntiAffinity:
    {{- $term := printf "{ topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: %s } }" (include "etcd.members" .) }}
    {{- if eq .Values.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution: [{{ $term }}]
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: {{ $term }} }]
    {{- end }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels: {{ include "etcd.members" . }}
containers:
  - name: etcd
    {{- include "etcd.container" . | nindent 4 }}
    command:
      - /usr/local/bin/etcd
      - --name=$(POD)
      - --data-dir=/var/lib/etcd/data
      - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
      - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
      # Probes and Prometheus have no certificate. This port serves no keys.
      - --listen-metrics-urls=http://0.0.0.0:2381
      - --advertise-client-urls={{ $scheme }}://{{ $host }}:2379
      - --initial-advertise-peer-urls={{ $scheme }}://{{ $host }}:2380
      # Two join when the cluster grows, and a third may replace a lost member meanwhile.
      - --max-learners=3
      - --auto-compaction-retention={{ .Values.compactionRetention }}
      {{- if .Values.autoRepair }}
      - --auto-repair
      {{- end }}
      {{- with .Values.tls }}
      - --cert-file=/etc/etcd/client/tls.crt
      - --key-file=/etc/etcd/client/tls.key
      {{- if dig "requireCertificate" true .client }}
      - --trusted-ca-file=/etc/etcd/client/ca.crt
      - --client-cert-auth
      {{- end }}
      - --peer-cert-file=/etc/etcd/peer/tls.crt
      - --peer-key-file=/etc/etcd/peer/tls.key
      - --peer-trusted-ca-file=/etc/etcd/peer/ca.crt
      - --peer-client-cert-auth
      # DNS lags behind a new pod's address, so check the name in the shared certificate instead.
      - --peer-skip-client-san-verification
      - --peer-cert-allowed-hostname={{ include "etcd.peerName" $ }}
      {{- end }}
      {{- with .Values.backup }}
      - {{ print "--backup-url=" (include "etcd.backupUrl" $) | quote }}
      - --backup-secret-file=/etc/etcd/backup/secret
      {{- with .recipients }}
      - --backup-recipients={{ join "," . }}
      {{- end }}
      {{- if .identitySecret }}
      - --backup-identity-file=/etc/etcd/identity/key.txt
      {{- end }}
      {{- with .retention }}
      - --backup-retention={{ . }}
      {{- end }}
      {{- end }}
      {{- range .Values.extraArgs }}
      - {{ quote . }}
      {{- end }}
    env:
      - name: POD
        valueFrom: { fieldRef: { fieldPath: metadata.name } }
      {{- include "etcd.env" . | nindent 6 }}
      {{- include "etcd.etcdctl" . | indent 6 }}
    envFrom:
      {{- with .Values.backup.credentialsSecret }}
      - secretRef: { name: {{ quote . }} }
      {{- end }}
      - configMapRef: { name: {{ .Release.Name }}-members }
      # See setup.yaml. The last source wins.
      - configMapRef: { name: {{ .Release.Name }}-bootstrapped, optional: true }
    ports:
      - { name: client, containerPort: 2379 }
      - { name: peer, containerPort: 2380 }
      - { name: metrics, containerPort: 2381 }
    # A restore or a repair serves no probe, and would begin again if it were killed: allow a day.
    startupProbe:
      httpGet: { path: "/livez?exclude=serializable_read", port: metrics }
      periodSeconds: 5
      timeoutSeconds: 5
      failureThreshold: 17280
    # Only a process that does not respond at all is restarted. That would not help one that
    # lacks a quorum, or is catching up.
    livenessProbe:
      httpGet: { path: "/livez?exclude=serializable_read", port: metrics }
      periodSeconds: 10
      timeoutSeconds: 10
      failureThreshold: 18
    readinessProbe:
      httpGet: { path: /readyz, port: metrics }
      periodSeconds: 5
      timeoutSeconds: 5
    resources: {{ toJson .Values.resources }}
    volumeMounts:
      - { name: data, mountPath: /var/lib/etcd }
      {{- range $side, $_ := .Values.tls }}
      - { name: {{ $side }}, mountPath: /etc/etcd/{{ $side }}, readOnly: true }
      {{- end }}
      {{- include "etcd.mounts" . | nindent 6 }}
volumes:
  {{- range $side, $tls := .Values.tls }}
  - { name: {{ $side }}, secret: { secretName: {{ quote $tls.secret }} } }
  {{- end }}
  {{- include "etcd.volumes" . | nindent 2 }}
{{- end }}
