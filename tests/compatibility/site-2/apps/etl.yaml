id: /etl
cmd: exec sleep 600
instances: 0
portDefinitions: []
