kind: job
id: /etl/Convert_all
cmd: date
after:
  - /etl/extract
array:
  count: 100
  parallelism: 10
suspended: true
