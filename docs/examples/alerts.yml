# Alert rules for Prometheus; see ../operating/monitoring.md.
groups:
  - name: agora
    rules:
      - alert: AgoraNodeDown
        expr: up{job="agora"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
      - alert: AgoraNoLeader
        expr: absent(agora_master_elected == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No master leads. Tasks keep running, and none can start."
      - alert: AgoraMasterLost
        expr: >-
          agora_master_members{state="disconnected"} > 0
          and on (instance) agora_master_elected == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader cannot reach every master. See `agora masters`."
      - alert: AgoraMasterDiverged
        expr: max(agora_master_diverged_members) > 0
        labels: {severity: critical}
        annotations:
          summary: "A master may have the only copy of committed writes. Keep its data, and see `agora masters`."
      - alert: AgoraLeaderFlaps
        expr: changes(agora_master_log_term[15m]) > 3
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The leader keeps changing. Check the disks and the network."
      - alert: AgoraMasterLags
        expr: >-
          scalar(max(agora_master_log_index{position="commit"}))
          - agora_master_log_index{position="applied"} > 100000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is behind. See `agora log status`."
      - alert: AgoraAgentsLost
        expr: >-
          agora_master_agents{state=~"disconnected|unreachable"} > 0
          and on (instance) agora_master_elected == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} agents are {{ $labels.state }}. See `agora agents`."
      - alert: AgoraAgentImpaired
        expr: agora_agent_impaired == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot start tasks. See `agora agents`."
      - alert: AgoraDiskNearlyFull
        expr: agora_node_disk_used_ratio >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A disk of {{ $labels.instance }} is nearly full. See `agora doctor`."
      - alert: AgoraVolumeNearlyFull
        expr: agora_master_volumes_nearly_full > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} volumes need a larger size. See `agora doctor`."
      - alert: AgoraVolumeAwaitsData
        expr: agora_master_volumes_awaiting_data > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} volumes have lost their data. See `agora doctor`."
      - alert: AgoraDiskUnusable
        expr: agora_master_unusable_disks > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} disks are unusable. See `agora agents`."
      - alert: AgoraSchedulerAway
        expr: >-
          agora_master_frameworks{state="inactive"} > 0
          and on (instance) agora_master_elected == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A framework has no scheduler. See `agora frameworks`."
      - alert: AgoraTasksFail
        expr: >-
          sum(rate(agora_master_tasks_ended_total{state="failed"}[10m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Tasks keep failing. See `agora tasks --all`."
      - alert: AgoraCertificateExpires
        expr: agora_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 7 days."
      - alert: AgoraCaExpires
        expr: min(agora_master_ca_expiry_timestamp_seconds) - time() < 90 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The CA expires within 90 days. Run `agora security rotate`."
      - alert: AgoraRotationStuck
        expr: max(agora_master_rotation_waiting) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A key rotation waits. See `agora status`."
      - alert: AgoraClusterFull
        expr: >-
          agora_master_resources_used / agora_master_resources > 0.9
          and on (instance) agora_master_elected == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Over 90 % of {{ $labels.resource }} is in use."
      - alert: AgoraBackupOld
        expr: agora_master_backup_age_seconds > 2 * agora_master_backup_interval_seconds
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has made no backup for {{ $value | humanizeDuration }}."
      - alert: AgoraBackupFails
        expr: agora_master_backup_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Backups of {{ $labels.instance }} fail. Its log has the reason."
      - alert: AgoraCommitsSlow
        expr: histogram_quantile(0.99, rate(agora_master_commit_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Commits take {{ $value | humanizeDuration }}. Check the masters' disks and network."
      - alert: AgoraAllocationSlow
        expr: histogram_quantile(0.99, rate(agora_master_allocation_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Allocation rounds take {{ $value | humanizeDuration }}. Check the leader's CPU."
      - alert: AgoraHistoryFails
        expr: agora_master_history_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot record its history. Its log has the reason."
