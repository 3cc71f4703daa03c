# Alert rules for apps and pods; see ../operating/monitoring.md.
groups:
  - name: agora-apps
    rules:
      - alert: AgoraAppCrashing
        expr: agora_app_health{state="crashing"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.app }} crashes. See `agora explain app {{ $labels.app }}`."
      - alert: AgoraAppFailing
        expr: agora_app_health{state="failing"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.app }} does not answer. See `agora explain app {{ $labels.app }}`."
      - alert: AgoraAppStuck
        expr: agora_app_health{state=~"waiting|never fits|halted|overdue|unknown"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.app }}: {{ $labels.state }}. See `agora explain app {{ $labels.app }}`."
