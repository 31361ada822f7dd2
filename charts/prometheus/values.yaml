# Prometheus 2.33 or later, below 3.
image: prom/prometheus:v2.55.1

# Published on all nodes, which also send their metrics to this port. Anyone who can reach it can read and write metrics;
# by default only the nodes themselves can. An empty address means all addresses.
port: 9090
address: 127.0.0.1

# How often metrics are scraped, and how long they are kept.
interval: 15s
retention: 15d

# Extra scrape_configs for the server, which is on this release's default network; see networks.
scrape: []

# Existing networks with services to scrape.
networks: []

resources:
  memory: 2G

# The size of the volume, such as 20G, which also gives it snapshots. Empty = a folder without a limit.
size: ""
# 2 keeps a volume with a size on two hosts, so that it survives the loss of one. 0 = the cluster's default.
copies: 0
