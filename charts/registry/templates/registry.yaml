services:
  registry:
    image: {{ .Values.image | quote }}
    # The program has another name in Debian's package.
    entrypoint: [sh, -c, exec "$(command -v registry || command -v docker-registry)" serve /etc/registry.yaml]
    {{- if .Values.port }}
    ports:
      - "{{ .Values.port }}:5000"
    {{- end }}
    configs:
      - source: registry.yaml
        target: /etc/registry.yaml
      - source: tls.crt
        target: /etc/tls.crt
    secrets: [tls.key, htpasswd]
    volumes:
      - data:/var/lib/registry
    x-tessera:
      health-tcp: 5000

configs:
  registry.yaml:
    file: ./config
  tls.crt:
    file: ./certificate

secrets:
  tls.key:
    file: ./key
  htpasswd:
    file: ./htpasswd

volumes:
  data:
    {{- with .Values.size }}
    x-tessera:
      size: {{ . | quote }}
    {{- end }}
