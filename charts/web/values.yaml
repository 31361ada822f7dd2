# Any image with nginx and a shell.
image: nginx:1.27

replicas: 2

# Published on all nodes; 0 = only reachable from other services.
port: 80

# Pages by path. Changed pages are rolled out without interruption.
pages:
  index.html: |
    <!doctype html>
    <title>It works</title>
    <h1>It works</h1>

# Paths to proxy to services in the cluster, e.g. {"/api/": "http://api:3000/"}.
proxies: {}

# Limits per replica.
resources:
  cpus: "0.5"
  memory: 64M
