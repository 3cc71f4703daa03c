kind: policy
id: search
bursting: true
anyAgent: true
