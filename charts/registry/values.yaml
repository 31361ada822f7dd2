# The official image, or any image with the registry binary and a shell.
image: registry:2

# Published on all nodes.
port: 5000

# Required: PEM files, e.g. --set-file tls.certificate=registry.crt --set-file tls.key=registry.key
tls:
  certificate: ""
  key: ""

# Required: the output of 'htpasswd -Bn USER', one line per user.
htpasswd: ""

# Allow images and charts to be deleted.
delete: true

# The size of the volume, such as 20G, which also gives it snapshots. Empty = a folder without a limit.
size: ""
# 2 keeps a volume with a size on two hosts, so that it survives the loss of one. 0 = the cluster's default.
copies: 0
