# Alert rules for Prometheus. Each `runbook_url` leads to a recipe in the operations manual.
#
# One job is one cluster, and its name must begin with `kv`. Every target of the job reports the whole
# cluster, so the rules merge the targets' series. A job that scrapes kv-redis must have `redis` in its name.
groups:
  - name: kv
    rules:
      - alert: KvUnreachable
        expr: |-
          max by (job) (kv_cluster_reachable) == 0
          or max by (job) (up{job=~"kv.*", job!~".*redis.*"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No kv coordinator answers, or no exporter does.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

      - alert: KvReadsFail
        expr: max by (job) (kv_cluster_partitions_unreadable) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Reads fail in {{ $value }} partitions.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

      - alert: KvWritesFail
        expr: max by (job) (kv_cluster_partitions_unwritable) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Writes fail in {{ $value }} partitions.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

      - alert: KvVotersLackMajority
        expr: 2 * max by (job) (kv_cluster_voters_able) <= max by (job) (kv_cluster_voters)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No majority of the voters can vote, so no member can start and the cluster map cannot change.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

      - alert: KvRequestsFail
        expr: |-
          sum by (job) (rate(kv_requests_total{outcome=~"failed|unknown"}[5m]))
          > 0.02 * sum by (job) (rate(kv_requests_total[5m]))
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: More than 2 % of the tries of requests fail.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#requests-fail

      - alert: KvMemberDown
        expr: |-
          max by (job, member) (kv_up) == 0
          unless on (job, member) kv_member_info{state="dead"}
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.member }} does not answer.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

      - alert: KvDaemonDown
        expr: |-
          max by (job, member, daemon) (kv_daemon_up) == 0
          and on (job, member) kv_up == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The {{ $labels.daemon }} of member {{ $labels.member }} does not run.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

      - alert: KvDiskFull
        expr: max by (job, member) (kv_node_disk_is_full) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Member {{ $labels.member }} refuses values, because its disk is full.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-disk-is-full

      - alert: KvDiskFillsUp
        expr: min by (job, member) (predict_linear(kv_node_disk_free_bytes[6h], 86400)) < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: At this rate the disk of member {{ $labels.member }} is full within a day.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-disk-is-full

      - alert: KvKeyspaceNearLimit
        expr: max by (job, keyspace) (kv_keyspace_limit_used_ratio) >= 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Keyspace {{ $labels.keyspace }} has used 80 % or more of its size limit.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-keyspace-reaches-its-size-limit

      - alert: KvDiskFailed
        expr: max by (job, member) (kv_node_log_failed + kv_gossip_store_failed) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Member {{ $labels.member }} cannot write to its disk.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#replace-a-dead-disk

      - alert: KvDataCorrupt
        expr: max by (job, member) (kv_node_trees_unreadable + kv_node_hints_unreadable) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.member }} has damaged data that has not been repaired.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#data-is-corrupt

      - alert: KvMemberSlow
        expr: |-
          max by (job, member) (rate(kv_node_sync_duration_seconds_sum[5m])
            / rate(kv_node_sync_duration_seconds_count[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Syncs at member {{ $labels.member }} take more than 100 ms on average.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-slow

      - alert: KvMemberImpaired
        expr: max by (job, member, cause) (avg_over_time(kv_member_impaired[5m])) > 0.5
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.member }} runs, but is impaired ({{ $labels.cause }}).
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#symptoms

      - alert: KvReplicasUnproven
        expr: |-
          max by (job) (kv_cluster_proof_age_seconds) > 3600
          or max by (job) (kv_cluster_replicas_unproven) > 0
        for: 6h
        labels:
          severity: warning
        annotations:
          summary: Some replicas have not been found equal to the others for six hours.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-stays-degraded

      - alert: KvDegraded
        expr: |-
          max by (job) (kv_cluster_health) > 0
          unless on (job) (kv_cluster_moving_replicas > 0 and kv_cluster_troubles == 0)
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: kv-status has not found the cluster healthy for an hour.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-stays-degraded

      - alert: KvGatewayDown
        expr: max by (job, instance) (up{job=~"kv.*"}) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The gateway or exporter at {{ $labels.instance }} does not answer.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-gateway-is-down

      - alert: KvCertificateExpires
        expr: |-
          min by (job, instance) (
            kv_http_certificate_expiry_timestamp_seconds or kv_redis_certificate_expiry_timestamp_seconds
          ) - time() < 14 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The TLS certificate of the gateway at {{ $labels.instance }} expires within 14 days, or has expired.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-gateway-is-down

      - alert: KvRedisLimitReached
        expr: sum by (job, instance, limit) (increase(kv_redis_limit_refusals_total[15m])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The kv-redis at {{ $labels.instance }} refuses commands at its limit {{ $labels.limit }}.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#kv-redis-reaches-a-limit

      # The count stays the same if one replica starts to move as another finishes, so a completed stream
      # is also progress. Other copied records are not: anti-entropy copies them while a move is stuck, too.
      - alert: KvMoveStuck
        expr: |-
          max by (job) (kv_cluster_moving_replicas) > 0
          unless on (job) changes(kv_cluster_moving_replicas[10m]) > 0
          unless on (job) rate(kv_repair_records_streamed[10m]) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The move of {{ $value }} replicas has made no progress for an hour.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-move-is-stuck

      - alert: KvOverloaded
        expr: |-
          max by (job) (kv_coordinator_overloaded) > 0
          or sum by (job) (rate(kv_coordinator_busy[2m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Requests wait or are refused, because clients send more than the cluster serves.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-is-overloaded

      - alert: KvFramesDropped
        expr: |-
          max by (job, member) (
            rate(kv_coordinator_frames_dropped_total[2m]) > 0
            or rate(kv_node_frames_dropped_total[2m]) > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.member }} drops messages for a peer that does not keep up.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-is-overloaded

      - alert: KvMemoryHigh
        expr: |-
          max by (job, member) (
            kv_coordinator_resident_bytes > kv_coordinator_memory_limit_bytes
            or kv_node_storage_memory_resident > kv_node_storage_memory_limit
            or kv_gossip_resident_bytes > 2^28 or kv_repair_resident_bytes > 2^30)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A daemon of member {{ $labels.member }} uses more memory than it should.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-is-overloaded

      - alert: KvManySiblings
        expr: |-
          max by (job, member) (increase(kv_node_puts_near_sibling_limit_total[15m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A key at member {{ $labels.member }} nears the limit of siblings, at which puts are refused.
          runbook_url: file:///usr/share/doc/kv/troubleshooting.md#requests-fail
