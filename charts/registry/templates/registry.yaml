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
    {{- if or .Values.size .Values.copies }}
    x-tessera:
      size: {{ .Values.size | quote }}
      {{- with .Values.copies }}
      copies: {{ . }}
      {{- end }}
    {{- end }}
