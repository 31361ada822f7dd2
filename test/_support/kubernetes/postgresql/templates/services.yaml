apiVersion: v1
kind: Service
metadata:
  name: {{ include "postgresql.name" . }}
spec:
  selector: {{- include "postgresql.labels" . | nindent 4 }}
  ports: [{ name: tcp-postgresql, port: 5432, targetPort: tcp-postgresql }]
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "postgresql.name" . }}-hl
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "postgresql.labels" . | nindent 4 }}
  ports: [{ name: tcp-postgresql, port: 5432, targetPort: tcp-postgresql }]
