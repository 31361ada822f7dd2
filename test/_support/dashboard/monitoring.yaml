services:
  grafana:
    image: grafana/grafana:12.1.0
    depends_on: [prometheus]
    volumes: ["grafana:/var/lib/grafana"]
    deploy:
      resources: {reservations: {cpus: "0.25", memory: 256M}}
    x-tessera: {route: "https://grafana.example.com=3000"}
  prometheus:
    image: prom/prometheus:v3.5.0
    volumes: ["metrics:/prometheus"]
    configs: [{source: prometheus, target: /etc/prometheus/prometheus.yml}]
    deploy:
      resources: {reservations: {cpus: "0.5", memory: 1G}}
  exporter:
    image: prom/node-exporter:v1.9.1
    deploy:
      mode: global
      resources: {reservations: {cpus: "0.05", memory: 32M}}
volumes:
  grafana:
  metrics:
configs:
  prometheus: {content: "global: {scrape_interval: 15s}"}
