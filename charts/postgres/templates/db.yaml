services:
  db:
    image: {{ .Values.image | quote }}
    environment:
      POSTGRES_USER: {{ .Values.user | quote }}
      POSTGRES_DB: {{ .Values.database | quote }}
      POSTGRES_PASSWORD_FILE: /run/secrets/password
      PGDATA: /var/lib/postgresql/data/pgdata
    secrets: [password]
    volumes:
      - data:/var/lib/postgresql/data
    {{- if .Values.port }}
    ports:
      - "{{ .Values.port }}:5432"
    {{- end }}
    # Ends the sessions of clients instead of waiting for them.
    stop_signal: SIGINT
    stop_grace_period: 1m
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, {{ .Values.user | quote }}, -d, {{ .Values.database | quote }}]
      interval: 10s
      start_period: 2m
      start_interval: 500ms
    deploy:
      resources:
        limits:
          {{- toYaml .Values.resources | nindent 10 }}
    x-tessera:
      at-most-one: true

volumes:
  data:
    {{- if or .Values.size .Values.copies }}
    x-tessera:
      size: {{ .Values.size | quote }}
      {{- with .Values.copies }}
      copies: {{ . }}
      {{- end }}
    {{- end }}

secrets:
  password:
    file: ./password
