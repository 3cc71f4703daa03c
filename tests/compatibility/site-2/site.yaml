kind: site
format: 1
jobs: true
