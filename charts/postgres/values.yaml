# The official image, or one that reads the same POSTGRES_ variables and has the client programs.
image: postgres:17

# Required. The database keeps the password that it was created with.
password: ""
user: postgres
database: postgres

# Published on all nodes; 0 = only reachable from services on this release's networks.
port: 0

backup:
  enabled: true
  # A five-field cron expression.
  schedule: "0 3 * * *"
  timezone: UTC
  # Number of backups to keep.
  keep: 7

# A backup to restore when this release is installed or upgraded: latest, or a file name.
restore: ""

resources:
  memory: 1G

# The size of the volume, such as 20G, which also gives it snapshots. Empty = a folder without a limit.
size: ""
# 2 keeps a volume with a size on two hosts, so that it survives the loss of one. 0 = the cluster's default.
copies: 0
