# Prometheus rules for etcd-ts. Each cluster must be one job.
# To select some clusters, replace the selector that every metric has. The chart does so.
groups:
  - name: etcd-ts-cluster
    rules:
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader{job=~".+"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no leader, so it cannot serve writes."
          description: Check that a majority of the members run, and reach each other.
      - alert: EtcdAllMembersDown
        expr: >-
          count by (job) (count_over_time(etcd_server_has_leader{job=~".+"}[1d]))
          unless count by (job) (etcd_server_has_leader{job=~".+"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No member of {{ $labels.job }} reports metrics any more.
          description: Check that the members run, and that Prometheus reaches them.
      - alert: EtcdFrequentElections
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~".+"}[15m])) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The leader of {{ $labels.job }} keeps changing.
          description: Run "etcdctl doctor", which tells a slow disk from CPU starvation and a slow network.
      - alert: EtcdQuotaAlmostFull
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".+"} / (etcd_server_quota_backend_bytes{job=~".+"} > 0) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota."
          description: Compact and defragment, or raise --quota-backend-bytes.
      # The write that would exceed the quota is rejected, so the size can stay below it.
      - alert: EtcdQuotaFull
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".+"} / (etcd_server_quota_backend_bytes{job=~".+"} > 0) > 0.95
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has filled its quota, so the cluster rejects writes, or soon will."
          description: Compact and defragment, or raise --quota-backend-bytes. Then run "etcdctl alarm disarm".
      # An alarm can outlast its cause.
      - alert: EtcdAlarm
        expr: max by (job, alarm_type) (etcd_debugging_server_alarms{job=~".+"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} rejects writes because of the alarm {{ $labels.alarm_type }}."
          description: Run "etcdctl doctor".

  - name: etcd-ts-backup
    rules:
      - alert: EtcdBackupBehind
        expr: max by (job) (etcd_backup_lag_seconds{job=~".+"}) > 60
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Writes to {{ $labels.job }} have not been backed up for {{ $value | humanizeDuration }}.
          description: The members log the reason as "backup failed".
      - alert: EtcdBackupCutOff
        expr: >-
          max by (job) (etcd_debugging_mvcc_current_revision{job=~".+"} offset 1m)
          > max by (job) (etcd_backup_archived_revision{job=~".+"})
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The backup of {{ $labels.job }} lacks revisions that a member has.
          description: Unless the backup is also behind, the members that run it are cut off from the others.
      - alert: EtcdBackupStopped
        expr: >-
          count by (job) (count_over_time(etcd_backup_lag_seconds{job=~".+"}[1d]))
          unless count by (job) (etcd_backup_lag_seconds{job=~".+"})
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: No member of {{ $labels.job }} runs the backup any more.
          description: Check that the members run, and have --backup-url. This alert ends after a day.
      - alert: EtcdBackupGap
        expr: sum by (job) (increase(etcd_backup_gaps_total{job=~".+"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: Some revisions of {{ $labels.job }} cannot be restored.
          description: The backup continues with a new snapshot. "etcdutl backup list" shows the gap.
      - alert: EtcdBackupSnapshotFailing
        expr: max by (job) (etcd_backup_snapshot_failed{job=~".+"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Snapshots of {{ $labels.job }} are not uploaded.
          description: The members log the reason as "backup failed".
      - alert: EtcdBackupCorruptionSuspected
        expr: max by (job) (etcd_backup_corruption_suspected{job=~".+"}) > 0
        labels: { severity: critical }
        annotations:
          summary: The data of {{ $labels.job }} may be corrupt, so snapshots and retention are suspended.
          description: Run "etcdctl doctor", and repair the member that differs.
      - alert: EtcdBackupVerificationFailed
        expr: max by (job) (etcd_backup_verification_failed{job=~".+"}) > 0
        labels: { severity: critical }
        annotations:
          summary: The backup of {{ $labels.job }} may not be restorable.
          description: Run "etcdutl backup check URL --depth=all" to see why.
      # Half of the two days is in "for", so that a new backup has a day for its first verification.
      - alert: EtcdBackupUnverified
        expr: time() - max by (job) (etcd_backup_last_verification_timestamp_seconds{job=~".+"}) > 86400
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: The backup of {{ $labels.job }} has not been verified for two days, or never.
          description: Run "etcdutl backup check URL --depth=all --record" daily.

  - name: etcd-ts-member
    rules:
      - alert: EtcdDatabaseRepaired
        expr: time() - (etcd_server_repair_timestamp_seconds{job=~".+"} > 0) < 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has replaced its damaged database."
          description: Check its disk, and then delete member/db.damaged.N. This alert ends after a day.
      - alert: EtcdPageChecksumsMissing
        expr: etcd_server_page_checksums{job=~".+"} == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot detect damage to its database."
          description: Run "etcdctl defrag" on it to add checksums.
      - alert: EtcdChecksumScanOverdue
        expr: >-
          time() - etcd_server_page_checksums_scanned_timestamp_seconds{job=~".+"} > 3 * 86400
          and time() - process_start_time_seconds{job=~".+"} > 3 * 86400
          and etcd_server_page_checksums{job=~".+"} == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not scanned its database for three days."
          description: Check its --checksum-scan-interval and its disk.
      - alert: EtcdEventLoopBlocked
        expr: increase(etcd_server_stall_cpu_seconds_total{job=~".+", cause!="not-running"}[5m]) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Work ({{ $labels.cause }}) keeps delaying the requests and heartbeats of {{ $labels.instance }}.
          description: The member logs the method and the client as "event loop stalled".
      - alert: EtcdProcessStarved
        expr: increase(etcd_server_stall_seconds_total{job=~".+", cause="not-running"}[5m]) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is kept from running."
          description: Check its CPU limit, and the load and swapping of its host.
      - alert: EtcdClientMemoryExhausted
        expr: increase(etcd_client_memory_cut_offs_total{job=~".+"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails calls for lack of memory."
          description: Find the client with "etcdctl top clients", or raise --client-memory-megabytes.
      - alert: EtcdFollowerBehind
        expr: max by (job, To) (etcd_server_follower_lag_seconds{job=~".+"}) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.To }} of {{ $labels.job }} is behind, so a failover may have to wait for it.
          description: Run "etcdctl doctor".
