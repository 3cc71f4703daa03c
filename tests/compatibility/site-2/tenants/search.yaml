kind: tenant
id: search
limits:
  cpus: 2
servicePorts: "12000-12099"
