{{- $name := printf "%s-valkey" .Release.Name }}
{{- $image := printf "%s/%s:%s" .Values.image.registry .Values.image.repository .Values.image.tag }}
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec:
  selector: { app: valkey, statefulset.kubernetes.io/pod-name: {{ $name }}-0 }
  ports: [{ port: 6379 }]
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}-headless }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: valkey }
  ports: [{ port: 6379 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ $name }} }
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ add1 .Values.replica.replicas }}
  selector: { matchLabels: { app: valkey } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce] }
  template:
    metadata:
      labels: { app: valkey }
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      securityContext: { runAsUser: 1000, runAsGroup: 1000 }
      initContainers:
        - name: configure
          image: {{ $image }}
          env: [{ name: MORE, value: {{ quote .Values.valkeyConfig }} }]
          command:
            - sh
            - -ec
            - |
              printf 'protected-mode no\ndir /data\n%s\n' "$MORE" > /data/server.conf
              [ "$HOSTNAME" = {{ $name }}-0 ] || echo replicaof {{ $name }}-0.{{ $name }}-headless 6379 >> /data/server.conf
          volumeMounts: [{ name: data, mountPath: /data }]
      containers:
        - name: {{ $name }}
          image: {{ $image }}
          command: [valkey-server, /data/server.conf]
          startupProbe: { exec: { command: [valkey-cli, ping] }, timeoutSeconds: 20 }
          livenessProbe: { exec: { command: [valkey-cli, ping] }, timeoutSeconds: 20 }
          volumeMounts: [{ name: data, mountPath: /data }]
        - name: metrics
          {{- with .Values.metrics.exporter.image }}
          image: {{ .registry }}/{{ .repository }}:{{ .tag }}
          {{- end }}
          readinessProbe: { httpGet: { path: /, port: 9121 }, timeoutSeconds: 20 }
