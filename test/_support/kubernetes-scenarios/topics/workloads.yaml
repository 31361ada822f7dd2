# Deployments, StatefulSets, DaemonSets, Jobs and CronJobs. docs/testing.md describes the format.

x-container: &container
  name: main
  image: box:1
  command: [sh, -c, 'trap "exit 0" TERM; echo started $VERSION; sleep 9999 & wait']
  env: [{name: VERSION, value: v__VERSION__}]

x-template: &template
  metadata: {labels: {app: web}}
  spec: {terminationGracePeriodSeconds: 1, containers: [*container]}

x-deployment: &deployment
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec: {replicas: __REPLICAS__, selector: {matchLabels: {app: web}}, template: *template}

deployment-update:
  - {apply: [*deployment], with: {VERSION: 1, REPLICAS: 2}}
  - {pods: deployment/web}
  - {logs: deployment/web, until: 'started v1\nstarted v1'}
  - {apply: [*deployment], with: {VERSION: 2, REPLICAS: 2}}
  - {pods: deployment/web, until: {ready: 2}}
  - {exec: deployment/web, run: echo $VERSION}
  - {scale: deployment/web, replicas: 0}
  - {pods: deployment/web, until: {}}
