# Redis 7 or later, with a shell and awk.
image: redis:7

# The slots are divided among the masters; each has this many replicas on other hosts.
masters: 3
replicasPerMaster: 1

# Milliseconds without a response before a master is replaced by a replica.
nodeTimeout: 3000

# Extra lines for redis.conf, e.g. "maxmemory 1gb".
config: ""

resources:
  memory: 512M
