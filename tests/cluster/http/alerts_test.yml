# For `promtool test rules`: each alert is quiet at first, and fires later with these labels alone.
rule_files:
  - ../../../monitoring/kv-alerts.yml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'kv_cluster_reachable{job="kv"}', values: '1 0x9'}
    alert_rule_test:
      - {alertname: KvUnreachable, eval_time: 1m}
      - alertname: KvUnreachable
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: critical}
            exp_annotations:
              summary: No kv coordinator answers, or no exporter does.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

  - interval: 1m
    input_series:
      - {series: 'kv_cluster_partitions_unreadable{job="kv"}', values: '0 7x9'}
    alert_rule_test:
      - {alertname: KvReadsFail, eval_time: 1m}
      - alertname: KvReadsFail
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: critical}
            exp_annotations:
              summary: Reads fail in 7 partitions.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

  - interval: 1m
    input_series:
      - {series: 'kv_cluster_partitions_unwritable{job="kv"}', values: '0 7x9'}
    alert_rule_test:
      - {alertname: KvWritesFail, eval_time: 1m}
      - alertname: KvWritesFail
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: critical}
            exp_annotations:
              summary: Writes fail in 7 partitions.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

  - interval: 1m
    input_series:
      - {series: 'kv_cluster_voters_able{job="kv"}', values: '2 1x9'}
      - {series: 'kv_cluster_voters{job="kv"}', values: '3x10'}
    alert_rule_test:
      - {alertname: KvVotersLackMajority, eval_time: 1m}
      - alertname: KvVotersLackMajority
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: critical}
            exp_annotations:
              summary: No majority of the voters can vote, so no member can start and the cluster map cannot change.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

  - interval: 1m
    input_series:
      - {series: 'kv_requests_total{job="kv",outcome="ok"}', values: '0+1000x20'}
      - {series: 'kv_requests_total{job="kv",outcome="failed"}', values: '0+10x5 200+200x14'}
      - {series: 'kv_requests_total{job="kv",outcome="conflict"}', values: '0+500x20'}
    alert_rule_test:
      - {alertname: KvRequestsFail, eval_time: 5m}
      - alertname: KvRequestsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: kv, severity: critical}
            exp_annotations:
              summary: More than 2 % of the tries of requests fail.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#requests-fail

  - interval: 1m
    input_series:
      - {series: 'kv_up{job="kv",member="1"}', values: '1x10'}
      - {series: 'kv_up{job="kv",member="2"}', values: '1 0x9'}
      - {series: 'kv_up{job="kv",member="3"}', values: '0x10'}
      - {series: 'kv_member_info{job="kv",member="3",state="dead"}', values: '1x10'}
    alert_rule_test:
      - {alertname: KvMemberDown, eval_time: 1m}
      - alertname: KvMemberDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2"}
            exp_annotations:
              summary: Member 2 does not answer.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

  - interval: 1m
    input_series:
      - {series: 'kv_up{job="kv",member="1"}', values: '0x10'}
      - {series: 'kv_up{job="kv",member="2"}', values: '1x10'}
      - {series: 'kv_daemon_up{job="kv",member="1",daemon="kv-node"}', values: '0x10'}
      - {series: 'kv_daemon_up{job="kv",member="2",daemon="kv-node"}', values: '1 0x9'}
    alert_rule_test:
      - {alertname: KvDaemonDown, eval_time: 1m}
      - alertname: KvDaemonDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2", daemon: "kv-node"}
            exp_annotations:
              summary: The kv-node of member 2 does not run.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-down

  - interval: 1m
    input_series:
      - {series: 'kv_node_disk_is_full{job="kv",member="2"}', values: '0 1x9'}
    alert_rule_test:
      - {alertname: KvDiskFull, eval_time: 1m}
      - alertname: KvDiskFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: critical, member: "2"}
            exp_annotations:
              summary: Member 2 refuses values, because its disk is full.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-disk-is-full

  - interval: 1m
    input_series:
      - {series: 'kv_redis_limit_refusals_total{job="kv-redis",instance="web:9708",limit="value_bytes"}', values: '0x4 1x25'}
      - {series: 'kv_redis_limit_refusals_total{job="kv-redis",instance="web:9708",limit="reply"}', values: '3x30'}
    alert_rule_test:
      - {alertname: KvRedisLimitReached, eval_time: 4m}
      - alertname: KvRedisLimitReached
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: kv-redis, severity: warning, instance: "web:9708", limit: value_bytes}
            exp_annotations:
              summary: The kv-redis at web:9708 refuses commands at its limit value_bytes.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#kv-redis-reaches-a-limit
      - {alertname: KvRedisLimitReached, eval_time: 25m}

  - interval: 1m
    input_series:
      - {series: 'kv_keyspace_limit_used_ratio{job="kv",keyspace="logs"}', values: '0.5+0.05x9'}
      - {series: 'kv_keyspace_limit_used_ratio{job="kv",keyspace="carts"}', values: '0.7x9'}
    alert_rule_test:
      - {alertname: KvKeyspaceNearLimit, eval_time: 5m}
      - alertname: KvKeyspaceNearLimit
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, keyspace: logs}
            exp_annotations:
              summary: Keyspace logs has used 80 % or more of its size limit.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-keyspace-reaches-its-size-limit

  - interval: 1m
    input_series:
      - {series: 'kv_node_disk_free_bytes{job="kv",member="1"}', values: '9000-1x90'}
      - {series: 'kv_node_disk_free_bytes{job="kv",member="2"}', values: '9000-50x90'}
    alert_rule_test:
      - {alertname: KvDiskFillsUp, eval_time: 20m}
      - alertname: KvDiskFillsUp
        eval_time: 60m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2"}
            exp_annotations:
              summary: At this rate the disk of member 2 is full within a day.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-disk-is-full

  - interval: 1m
    input_series:
      - {series: 'kv_node_log_failed{job="kv",member="2"}', values: '0 1x9'}
      - {series: 'kv_gossip_store_failed{job="kv",member="2"}', values: '0x10'}
    alert_rule_test:
      - {alertname: KvDiskFailed, eval_time: 1m}
      - alertname: KvDiskFailed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: critical, member: "2"}
            exp_annotations:
              summary: Member 2 cannot write to its disk.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#replace-a-dead-disk

  - interval: 1m
    input_series:
      - {series: 'kv_node_trees_unreadable{job="kv",member="2"}', values: '0 1x9'}
      - {series: 'kv_node_hints_unreadable{job="kv",member="2"}', values: '0x10'}
    alert_rule_test:
      - {alertname: KvDataCorrupt, eval_time: 1m}
      - alertname: KvDataCorrupt
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2"}
            exp_annotations:
              summary: Member 2 has damaged data that has not been repaired.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#data-is-corrupt

  - interval: 1m
    input_series:
      - {series: 'kv_node_sync_duration_seconds_sum{job="kv",member="1"}', values: '0+1x30'}
      - {series: 'kv_node_sync_duration_seconds_count{job="kv",member="1"}', values: '0+100x30'}
      - {series: 'kv_node_sync_duration_seconds_sum{job="kv",member="2"}', values: '0+30x30'}
      - {series: 'kv_node_sync_duration_seconds_count{job="kv",member="2"}', values: '0+100x30'}
    alert_rule_test:
      - {alertname: KvMemberSlow, eval_time: 5m}
      - alertname: KvMemberSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2"}
            exp_annotations:
              summary: Syncs at member 2 take more than 100 ms on average.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-member-is-slow

  - interval: 1m
    input_series:
      - {series: 'kv_member_impaired{job="kv",member="1",cause="slow"}', values: '0x12 1 0x10'}
      - {series: 'kv_member_impaired{job="kv",member="2",cause="link"}', values: '0x5 1x7 0 1x10'}
    alert_rule_test:
      - {alertname: KvMemberImpaired, eval_time: 7m}
      - alertname: KvMemberImpaired
        eval_time: 16m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2", cause: link}
            exp_annotations:
              summary: Member 2 runs, but is impaired (link).
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#symptoms

  - interval: 1m
    input_series:
      - {series: 'kv_cluster_proof_age_seconds{job="kv"}', values: '0+60x480'}
      - {series: 'kv_cluster_replicas_unproven{job="kv"}', values: '0x480'}
    alert_rule_test:
      - {alertname: KvReplicasUnproven, eval_time: 6h}
      - alertname: KvReplicasUnproven
        eval_time: 8h
        exp_alerts:
          - exp_labels: {job: kv, severity: warning}
            exp_annotations:
              summary: Some replicas have not been found equal to the others for six hours.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-stays-degraded

  - interval: 1m
    input_series:
      - {series: 'kv_cluster_health{job="kv"}', values: '0 1x90'}
      - {series: 'kv_cluster_health{job="moving"}', values: '1x90'}
      - {series: 'kv_cluster_moving_replicas{job="moving"}', values: '5x90'}
      - {series: 'kv_cluster_troubles{job="moving"}', values: '0x90'}
    alert_rule_test:
      - {alertname: KvDegraded, eval_time: 50m}
      - alertname: KvDegraded
        eval_time: 70m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning}
            exp_annotations:
              summary: kv-status has not found the cluster healthy for an hour.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-stays-degraded

  - interval: 1m
    input_series:
      - {series: 'up{job="kv",instance="restarted:7080"}', values: '1x6 0 0 1'}
      - {series: 'up{job="kv",instance="a:7080"}', values: '1x10'}
      - {series: 'up{job="kv",instance="b:7080"}', values: '1 0x9'}
      - {series: 'up{job="kv-redis",instance="b:9708"}', values: '1 0x9'}
      - {series: 'up{job="node",instance="b:9100"}', values: '0x10'}
    alert_rule_test:
      - {alertname: KvGatewayDown, eval_time: 2m}
      - {alertname: KvUnreachable, eval_time: 8m}
      - alertname: KvGatewayDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, instance: "b:7080"}
            exp_annotations:
              summary: The gateway or exporter at b:7080 does not answer.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-gateway-is-down
          - exp_labels: {job: kv-redis, severity: warning, instance: "b:9708"}
            exp_annotations:
              summary: The gateway or exporter at b:9708 does not answer.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-gateway-is-down

  - interval: 1m
    input_series:
      - {series: 'kv_cluster_moving_replicas{job="kv"}', values: '0 6 5x90'}
      - {series: 'kv_repair_records_streamed{job="kv",member="1"}', values: '0 100x90'}
      - {series: 'kv_cluster_moving_replicas{job="idle"}', values: '0x90'}
      - {series: 'kv_cluster_moving_replicas{job="slow"}', values: '5x40 4x50'}
      - {series: 'kv_cluster_moving_replicas{job="steady"}', values: '1x90'}
      - {series: 'kv_repair_records_streamed{job="steady",member="1"}', values: '0+100x90'}
    alert_rule_test:
      - {alertname: KvMoveStuck, eval_time: 60m}
      - alertname: KvMoveStuck
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning}
            exp_annotations:
              summary: The move of 5 replicas has made no progress for an hour.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-move-is-stuck

  - interval: 1m
    input_series:
      - {series: 'kv_coordinator_overloaded{job="kv",member="2"}', values: '0x10 1x20'}
    alert_rule_test:
      - {alertname: KvOverloaded, eval_time: 13m}
      - alertname: KvOverloaded
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning}
            exp_annotations:
              summary: Requests wait or are refused, because clients send more than the cluster serves.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-is-overloaded

  - interval: 1m
    input_series:
      - {series: 'kv_node_frames_dropped_total{job="kv",member="2"}', values: '0x10 1+5x20'}
    alert_rule_test:
      - {alertname: KvFramesDropped, eval_time: 13m}
      - alertname: KvFramesDropped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2"}
            exp_annotations:
              summary: Member 2 drops messages for a peer that does not keep up.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-is-overloaded

  - interval: 1m
    input_series:
      - {series: 'kv_gossip_resident_bytes{job="kv",member="2"}', values: '9000000x10 300000000x20'}
    alert_rule_test:
      - {alertname: KvMemoryHigh, eval_time: 13m}
      - alertname: KvMemoryHigh
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2"}
            exp_annotations:
              summary: A daemon of member 2 uses more memory than it should.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#the-cluster-is-overloaded

  - interval: 1m
    input_series:
      - {series: 'kv_node_puts_near_sibling_limit_total{job="kv",member="2"}', values: '0x10 1x20'}
    alert_rule_test:
      - {alertname: KvManySiblings, eval_time: 13m}
      - alertname: KvManySiblings
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: kv, severity: warning, member: "2"}
            exp_annotations:
              summary: A key at member 2 nears the limit of siblings, at which puts are refused.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#requests-fail

  # The clock of a test starts at 0, so the first certificate has 14 days left after 10 minutes.
  - interval: 1m
    input_series:
      - {series: 'kv_redis_certificate_expiry_timestamp_seconds{job="kv-redis",instance="a"}', values: '1210200x30'}
      - {series: 'kv_http_certificate_expiry_timestamp_seconds{job="kv",instance="b"}', values: '9000000x30'}
    alert_rule_test:
      - {alertname: KvCertificateExpires, eval_time: 13m}
      - alertname: KvCertificateExpires
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: kv-redis, severity: warning, instance: a}
            exp_annotations:
              summary: The TLS certificate of the gateway at a expires within 14 days, or has expired.
              runbook_url: file:///usr/share/doc/kv/troubleshooting.md#a-gateway-is-down
