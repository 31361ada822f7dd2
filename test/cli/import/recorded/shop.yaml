version: "3.9"
services:
  web:
    image: registry.example.com/shop/web:2@sha256:1111111111111111111111111111111111111111111111111111111111111111
    entrypoint: ["/bin/sh", "-c"]
    command: ["echo $$HOME $${USER:-x} && exec web"]
    hostname: "web-{{.Task.Slot}}"
    working_dir: /srv
    user: "1000:1000"
    init: true
    read_only: true
    stop_signal: SIGQUIT
    stop_grace_period: 1m30s
    environment:
      PASSWORD: "pa$$word$${x}"
      ZIP: "01234"
      ANSWER: "yes"
      EMPTY: ""
      LINES: "one\ntwo: #three\n"
      SLOT: "{{.Task.Slot}}"
      FORMAT: '{{"{{"}}.Name}}'
    labels: {tier: front, price: "5$$"}
    cap_add: [NET_ADMIN]
    cap_drop: [MKNOD]
    sysctls: {net.core.somaxconn: "1024"}
    ulimits: {nofile: {soft: 1024, hard: 2048}}
    dns: [192.0.2.53]
    dns_search: [example.com]
    extra_hosts: ["legacy:192.0.2.7"]
    healthcheck: {test: "wget -q -O- localhost:$$PORT", interval: 10s, timeout: 1500ms, retries: 4, start_period: 1m}
    ports:
      - "8080:80"
      - {target: 53, published: 5353, protocol: udp, mode: host}
      - {target: 9000}
    networks:
      default: {aliases: [www]}
      back:
      edge:
    volumes:
      - /srv/media:/media:ro
      - {type: tmpfs, target: /tmp, tmpfs: {size: 1048576}}
    secrets: [{source: key, target: api-key, uid: "1000", gid: "1000", mode: 0400}]
    configs: [{source: site, target: /etc/site.conf, mode: 0440}, logo, banner]
    deploy:
      replicas: 3
      labels: {team: sales}
      placement:
        constraints: [node.role==worker, node.labels.zone != c]
        preferences: [{spread: node.labels.zone}]
        max_replicas_per_node: 2
      resources:
        limits: {cpus: "1.5", memory: 256M}
        reservations:
          cpus: "0.25"
          memory: 64M
          generic_resources: [{discrete_resource_spec: {kind: ssd, value: 2}}]
      restart_policy: {condition: on-failure, delay: 3s, max_attempts: 5, window: 2m}
      update_config: {parallelism: 2, delay: 10s, failure_action: rollback, monitor: 20s, max_failure_ratio: 0.3, order: start-first}
      rollback_config: {parallelism: 0, failure_action: continue}
  db:
    image: postgres:16
    networks: [back]
    volumes: ["data:/var/lib/postgresql/data", {type: volume, source: archive, target: /archive, volume: {nocopy: true}}]
    secrets: [key]
    logging: {driver: syslog, options: {tag: hunter2}}
    deploy: {endpoint_mode: dnsrr}
  agent:
    image: agent:1
    healthcheck: {disable: true}
    volumes: ["cache:/cache", "/var/run/docker.sock:/var/run/docker.sock"]
    deploy: {mode: global}
networks:
  back:
    internal: true
    driver_opts: {encrypted: ""}
    labels: {zone: private}
    ipam: {config: [{subnet: 10.44.0.0/24}]}
  edge: {external: true}
volumes:
  data: {labels: {backup: daily}}
  cache:
  archive: {driver_opts: {type: nfs, o: "addr=192.0.2.9,rw", device: ":/archive"}}
secrets:
  key: {file: ./key}
configs:
  site: {file: ./site}
  logo: {file: ./logo}
  banner: {external: true}
