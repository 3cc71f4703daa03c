# Alert rules for jobs; see ../monitoring.md.
groups:
  - name: agora-jobs
    rules:
      - alert: AgoraJobFailed
        expr: agora_job_consecutive_failures > 0
        labels: {severity: warning}
        annotations:
          summary: "A job has failed. See `agora explain job {{ $labels.id }}`."
      - alert: AgoraJobOverdue
        expr: agora_job_overdue_seconds > 600
        labels: {severity: warning}
        annotations:
          summary: "A run is late. See `agora explain job {{ $labels.id }}`."
      - alert: AgoraJobSchedulerDown
        expr: agora_jobs_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No job starts. `agora job list` gives the reason."
