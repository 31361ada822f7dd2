{{- $name := include "postgresql.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  replicas: 1
  serviceName: {{ $name }}-hl
  selector:
    matchLabels: {{- include "postgresql.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "postgresql.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      initContainers:
        - name: prepare
          image: postgres:{{ .Chart.AppVersion }}
          securityContext: {{- toYaml .Values.containerSecurityContext | nindent 12 }}
          command: [sh, -c, "hostname >/empty-dir/pod"]
          volumeMounts: [{ name: empty-dir, mountPath: /empty-dir }]
      containers:
        - name: postgresql
          image: postgres:{{ .Chart.AppVersion }}
          securityContext: {{- toYaml .Values.containerSecurityContext | nindent 12 }}
          command: [sh, -ec]
          args:
            - |
              # fsGroup lets the group write, which PostgreSQL does not accept.
              [ ! -d "$PGDATA" ] || chmod 700 "$PGDATA"
              echo "$POSTGRES_PASSWORD" >/tmp/password
              POSTGRES_PASSWORD_FILE=/tmp/password exec serve
          env:
            - { name: PGDATA, value: /data/postgresql }
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: { name: {{ $name }}, key: password }
          ports: [{ name: tcp-postgresql, containerPort: 5432 }]
          startupProbe:
            tcpSocket: { port: tcp-postgresql }
            periodSeconds: 1
            failureThreshold: 180
          readinessProbe:
            exec:
              command: [pg_isready, -h, 127.0.0.1]
            periodSeconds: 2
            timeoutSeconds: 20
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: empty-dir, mountPath: /tmp, subPath: tmp-dir }
            - { name: empty-dir, mountPath: /var/lib/postgresql/data, subPath: socket-dir }
            - { name: empty-dir, mountPath: /etc/pod, subPath: pod }
            - { name: dshm, mountPath: /dev/shm }
      volumes:
        - { name: empty-dir, emptyDir: {} }
        - { name: dshm, emptyDir: { medium: Memory } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
