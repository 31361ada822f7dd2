auth:
  password: ""
podAnnotations: {}
podSecurityContext:
  fsGroup: 2000
  fsGroupChangePolicy: Always
containerSecurityContext:
  runAsUser: 105
  runAsNonRoot: true
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
  seccompProfile: { type: RuntimeDefault }
