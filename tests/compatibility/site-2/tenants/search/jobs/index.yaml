kind: job
tenant: search
id: /index
cmd: echo indexed
cpus: 0.1
