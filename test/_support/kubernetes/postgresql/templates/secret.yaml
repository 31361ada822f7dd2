{{- $name := include "postgresql.name" . }}
{{- $existing := (lookup "v1" "Secret" .Release.Namespace $name).data }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
type: Opaque
data:
  password: {{ get $existing "password" | default (.Values.auth.password | default (randAlphaNum 24) | b64enc) | quote }}
