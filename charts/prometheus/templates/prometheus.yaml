services:
  server:
    image: {{ .Values.image | quote }}
    entrypoint:
      - prometheus
      - --config.file=/etc/prometheus/server.yaml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time={{ .Values.retention }}
      - --web.enable-remote-write-receiver
      - --web.console.templates=/etc/prometheus/dashboard
      - --web.console.libraries=/etc/prometheus/dashboard
    ports:
      - "{{ with .Values.address }}{{ . }}:{{ end }}{{ .Values.port }}:9090"
    configs:
      - source: server.yaml
        target: /etc/prometheus/server.yaml
      - source: alerts.yaml
        target: /etc/prometheus/alerts.yaml
      - source: dashboard.html
        target: /etc/prometheus/dashboard/index.html
    volumes:
      - data:/prometheus
    networks:
      - default
      {{- range $i, $_ := .Values.networks }}
      - scraped-{{ $i }}
      {{- end }}
    deploy:
      resources:
        limits:
          {{- toYaml .Values.resources | nindent 10 }}
    x-tessera:
      health-http: 9090/-/ready
      at-most-one: true

  # On each node: only there are the metrics of tesserad readable.
  node:
    image: {{ .Values.image | quote }}
    entrypoint:
      - prometheus
      - --enable-feature=agent,expand-external-labels
      - --config.file=/etc/prometheus/node.yaml
      - --storage.agent.path=/tmp/prometheus
      - --web.listen-address=127.0.0.1:7379
    environment:
      NODE: "{{ "{{.Node.Hostname}}" }}"
    network_mode: host
    configs:
      - source: node.yaml
        target: /etc/prometheus/node.yaml
    deploy:
      mode: global

configs:
  server.yaml:
    file: ./server-settings
  node.yaml:
    file: ./node-settings
  alerts.yaml:
    file: ../files/alerts.yaml
  dashboard.html:
    file: ../files/dashboard.html

volumes:
  data:
    {{- if or .Values.size .Values.copies }}
    x-tessera:
      size: {{ .Values.size | quote }}
      {{- with .Values.copies }}
      copies: {{ . }}
      {{- end }}
    {{- end }}
{{- with .Values.networks }}

networks:
  {{- range $i, $name := . }}
  scraped-{{ $i }}:
    external: true
    name: {{ $name | quote }}
  {{- end }}
{{- end }}
