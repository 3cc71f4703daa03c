kind: job
id: /etl/extract
cmd: date
schedule:
  cron: "30 2 29 2 *"
  timezone: Europe/Berlin
retries: 2
timeout: 3600
parameters:
  VERSION: "1.10"
