# Deployments, StatefulSets, DaemonSets, Jobs and CronJobs. docs/internals/testing.md describes the format.

x-container: &container
  name: main
  image: box:1
  command: [sh, -c, 'trap "exit 0" TERM; echo started $VERSION; sleep 9999 & wait']
  env: [{name: VERSION, value: v__VERSION__}]
x-pod: &pod {terminationGracePeriodSeconds: 1, containers: [*container]}
x-labels: &labels {labels: {app: web}}
x-spec: &spec
  replicas: __REPLICAS__
  selector: {matchLabels: {app: web}}
  template: {metadata: *labels, spec: *pod}
x-deployment: &deployment {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: *spec}
x-set: &set {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web}}

# Pods report when they start and stop to this one, which therefore knows the order.
x-witness: &witness
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: witness}
  spec:
    selector: {matchLabels: {app: witness}}
    template:
      metadata: {labels: {app: witness}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
          - name: main
            image: box:1
            command:
              - sh
              - -c
              - |
                mkdir -p /tmp/cgi-bin; : > /tmp/seen
                printf '#!/bin/sh\necho $QUERY_STRING >> /tmp/seen; echo' > /tmp/cgi-bin/say
                chmod +x /tmp/cgi-bin/say; exec httpd -f -h /tmp
x-witness-service: &witness-service
  {apiVersion: v1, kind: Service, metadata: {name: witness}, spec: {clusterIP: None, selector: {app: witness}, ports: [{port: 80}]}}
x-reporter: &reporter
  metadata: *labels
  spec:
    terminationGracePeriodSeconds: 20
    containers:
      - name: main
        image: box:1
        command:
          - sh
          - -c
          - |
            say() { until timeout 5 wget -q -O /dev/null "http://witness/cgi-bin/say?$1:__NAME__:v__VERSION__"; do sleep 1; done; }
            trap 'sleep 1; say stop; exit 0' TERM
            say start; sleep 1; touch /tmp/ready; sleep 9999 & wait
        readinessProbe: {exec: {command: [cat, /tmp/ready]}, periodSeconds: 1, timeoutSeconds: 20}
x-seen: &seen {exec: deployment/witness, run: cat /tmp/seen}

x-job: &job {apiVersion: batch/v1, kind: Job, metadata: {name: work}}
x-job-template: &job-template
  spec:
    restartPolicy: Never
    terminationGracePeriodSeconds: 1
    containers: [{name: main, image: box:1, command: [sh, -c, __SCRIPT__]}]

deployment-update:
  - {apply: [*deployment], with: {VERSION: 1, REPLICAS: 2}}
  - {pods: deployment/web}
  - {logs: deployment/web, until: 'started v1\nstarted v1'}
  - {apply: [*deployment], with: {VERSION: 2, REPLICAS: 2}}
  - {pods: deployment/web, until: {ready: 2}}
  - {exec: deployment/web, run: echo $VERSION}
  - {scale: deployment/web, replicas: 0}
  - {pods: deployment/web, until: {}}

deployment-omitted-replicas:
  - {apply: [*deployment], with: {VERSION: 1}}
  - {scale: deployment/web, replicas: 2}
  - {apply: [*deployment], with: {VERSION: 2}}
  - {sleep: 2}
  - {pods: deployment/web}

deployment-given-replicas:
  - {apply: [*deployment], with: {REPLICAS: 1}}
  - {scale: deployment/web, replicas: 2}
  - {apply: [*deployment], with: {REPLICAS: 1}}
  - {pods: deployment/web, until: {ready: 1}}

deployment-removed-replicas:
  - {apply: [*deployment], with: {REPLICAS: 2}}
  - {apply: [*deployment]}
  - {pods: deployment/web, differs: {answer: {ready: 2}, message: the present number stays}}

deployment-same-template:
  - {apply: [*deployment], with: {REPLICAS: 1}}
  - {exec: deployment/web, run: echo mine > /tmp/mark}
  - apply:
      - <<: *deployment
        metadata: {name: web, labels: {tier: front}, annotations: {note: new}}
        spec: {<<: *spec, minReadySeconds: 1, strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 2}}}
    with: {REPLICAS: 1}
  - {exec: deployment/web, run: cat /tmp/mark}

deployment-template-annotation:
  - apply: &annotated
      - <<: *deployment
        spec: {<<: *spec, template: {metadata: {<<: *labels, annotations: {checksum: c__SUM__}}, spec: *pod}}
    with: {SUM: 1}
  - {exec: deployment/web, run: touch /tmp/mark}
  - {apply: *annotated, with: {SUM: 2}}
  - {pods: deployment/web, until: {ready: 1}}
  - {exec: deployment/web, run: ls /tmp}

deployment-rolling-order:
  - apply: [*witness, *witness-service, &rolling {<<: *deployment, spec: {<<: *spec, template: *reporter}}]
    with: {VERSION: 1}
  - {apply: [*rolling], with: {VERSION: 2}}
  - {<<: *seen, until: 'stop::v1'}

deployment-recreate:
  - apply:
      - *witness
      - *witness-service
      - &recreated {<<: *deployment, spec: {<<: *spec, strategy: {type: Recreate}, template: *reporter}}
    with: {VERSION: 1, REPLICAS: 2}
  - {apply: [*recreated], with: {VERSION: 2, REPLICAS: 2}}
  - *seen

deployment-stuck-update:
  - apply: &probed
      - <<: *deployment
        spec:
          <<: *spec
          template:
            metadata: *labels
            spec: {<<: *pod, containers: [{<<: *container, readinessProbe: {exec: {command: [__PROBE__]}, periodSeconds: 2, timeoutSeconds: 20}}]}
    with: {PROBE: 'true', REPLICAS: 2}
  - {apply: *probed, with: {PROBE: 'false', REPLICAS: 2}, detach: true}
  - {sleep: 8}
  - {pods: deployment/web, until: {ready: 2, unready: 1}}
  - {apply: *probed, with: {PROBE: 'true', REPLICAS: 2}}
  - {pods: deployment/web, until: {ready: 2}}

deployment-invalid:
  - apply: [{<<: *deployment, spec: {<<: *spec, template: {metadata: *labels, spec: {<<: *pod, restartPolicy: Never}}}}]
  - {apply: [*deployment], with: {REPLICAS: -1}}
  - apply: [{<<: *deployment, spec: {<<: *spec, replica: 2}}]
  - {pods: deployment/web}

replicaset-scale:
  - {apply: [{<<: *deployment, kind: ReplicaSet}], with: {REPLICAS: 2}}
  - {pods: replicaset/web}
  - {scale: replicaset/web, replicas: 1}
  - {pods: replicaset/web, until: {ready: 1}}

replicaset-changed-template:
  - {apply: [{<<: *deployment, kind: ReplicaSet}], with: {VERSION: 1}}
  - {apply: [{<<: *deployment, kind: ReplicaSet}], with: {VERSION: 2}}
  - {exec: replicaset/web, run: echo $VERSION, differs: {answer: v2, message: a changed template replaces}}

statefulset-start-and-stop-order:
  - apply: [*witness, *witness-service, &ordered {<<: *set, spec: {<<: *spec, serviceName: web, template: *reporter}}]
    with: {NAME: $HOSTNAME, REPLICAS: 3}
  - {scale: statefulset/web, replicas: 1}
  - {<<: *seen, until: 'stop:web-1'}

statefulset-update-order:
  - {apply: [*witness, *witness-service, *ordered], with: {NAME: $HOSTNAME, REPLICAS: 3, VERSION: 1}}
  - {apply: [*ordered], with: {NAME: $HOSTNAME, REPLICAS: 3, VERSION: 2}}
  - *seen

statefulset-partition:
  - apply: &partitioned
      - {<<: *set, spec: {<<: *spec, serviceName: web, updateStrategy: {rollingUpdate: {partition: __PARTITION__}}}}
    with: {VERSION: 1, REPLICAS: 2, PARTITION: 3}
  - {apply: *partitioned, with: {VERSION: 2, REPLICAS: 2, PARTITION: 3}}
  - {exec: statefulset/web/1, run: echo $VERSION}
  - {apply: *partitioned, with: {VERSION: 2, REPLICAS: 4, PARTITION: 3}}
  - {exec: statefulset/web/2, run: echo $VERSION}
  - {exec: statefulset/web/3, run: echo $VERSION}
  - {apply: *partitioned, with: {VERSION: 2, REPLICAS: 2, PARTITION: 1}}
  - {exec: statefulset/web/0, run: echo $VERSION}
  - {exec: statefulset/web/1, run: echo $VERSION}
  - {apply: *partitioned, with: {VERSION: 2, REPLICAS: 2, PARTITION: 0}}
  - {exec: statefulset/web/0, run: echo $VERSION}

statefulset-on-delete:
  - apply: &on-delete [{<<: *set, spec: {<<: *spec, serviceName: web, updateStrategy: {type: OnDelete}}}]
    with: {VERSION: 1}
  - {apply: *on-delete, with: {VERSION: 2}}
  - {exec: statefulset/web/0, run: echo $VERSION, differs: {answer: v2, message: OnDelete is not supported}}

statefulset-unready-first-pod:
  - apply: &unready
      - <<: *set
        metadata: {name: __NAME__}
        spec:
          serviceName: web
          replicas: 2
          podManagementPolicy: __POLICY__
          selector: {matchLabels: {app: __NAME__}}
          template:
            metadata: {labels: {app: __NAME__}}
            spec: {<<: *pod, containers: [{<<: *container, readinessProbe: {exec: {command: ['false']}}}]}
    with: {NAME: ordered, POLICY: OrderedReady}
    detach: true
  - {apply: *unready, with: {NAME: parallel, POLICY: Parallel}, detach: true}
  - {pods: statefulset/parallel, until: {unready: 2}}
  - {sleep: 3}
  - {pods: statefulset/ordered}

statefulset-claims-outlive-pods:
  - apply: &claiming
      - <<: *set
        spec:
          <<: *spec
          serviceName: web
          template:
            metadata: *labels
            spec: {<<: *pod, containers: [{<<: *container, volumeMounts: [{name: data, mountPath: /data}]}]}
          volumeClaimTemplates:
            - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
  - {scale: statefulset/web, replicas: 2}
  - {exec: statefulset/web/1, run: hostname > /data/name}
  - {apply: *claiming, with: {VERSION: 2}}
  - {exec: statefulset/web/1, run: 'echo $VERSION; cat /data/name'}
  - {delete: *claiming}
  - {pods: statefulset/web}
  - {apply: *claiming, with: {REPLICAS: 2}}
  - {exec: statefulset/web/1, run: cat /data/name}
  - {exec: statefulset/web/0, run: ls /data}

daemonset-update:
  - apply:
      - *witness
      - *witness-service
      - &daemons {<<: *deployment, kind: DaemonSet, spec: {<<: *spec, template: *reporter}}
    with: {VERSION: 1}
  - {pods: daemonset/web}
  - {apply: [*daemons], with: {VERSION: 2}}
  - *seen

daemonset-no-matching-node:
  - apply:
      - <<: *deployment
        kind: DaemonSet
        spec: {<<: *spec, template: {metadata: *labels, spec: {<<: *pod, nodeSelector: {disk: tape}}}}
  - {pods: daemonset/web}

job-completions:
  - apply: [{<<: *job, spec: {completions: 3, parallelism: 2, template: *job-template}}]
    with: {SCRIPT: echo done}
  - {pods: job/work}
  - {logs: job/work}

job-one-at-a-time:
  - apply: [{<<: *job, spec: {completions: 2, template: *job-template}}]
    with: {SCRIPT: echo begin; sleep 2; echo end}
  - {logs: job/work}

job-work-queue:
  - {apply: [{<<: *job, spec: {parallelism: 2, template: *job-template}}], with: {SCRIPT: sleep 2}}
  - {pods: job/work}

job-indexed:
  - apply: [{<<: *job, spec: {completions: 3, parallelism: 3, completionMode: Indexed, template: *job-template}}]
    with: {SCRIPT: echo $JOB_COMPLETION_INDEX $HOSTNAME}
  - {logs: job/work, sorted: true}

job-backoff-limit:
  - {apply: [{<<: *job, spec: {backoffLimit: 1, template: *job-template}}], with: {SCRIPT: echo try; exit 3}}
  - {pods: job/work}
  - {logs: job/work}

job-deadline:
  - apply: [{<<: *job, spec: {activeDeadlineSeconds: 3, template: *job-template}}]
    with: {SCRIPT: sleep 9999}
  - {pods: job/work, until: {}}

job-runs-once:
  - apply: &once [{<<: *job, spec: {template: *job-template}}]
    with: {SCRIPT: echo first}
  - {apply: *once, with: {SCRIPT: echo first}}
  - {logs: job/work}
  - {delete: *once, with: {SCRIPT: echo first}}
  - {apply: *once, with: {SCRIPT: echo second}}
  - {logs: job/work}

job-suspend:
  - apply: &suspended [{<<: *job, spec: {suspend: __SUSPEND__, template: *job-template}}]
    with: {SCRIPT: echo done, SUSPEND: true}
  - {pods: job/work}
  - {apply: *suspended, with: {SCRIPT: echo done, SUSPEND: false}}
  - {logs: job/work}

job-time-to-live:
  - apply: [{<<: *job, spec: {ttlSecondsAfterFinished: 15, template: *job-template}}]
    with: {SCRIPT: echo done}
  - {pods: job/work}
  - {sleep: 12}
  - {pods: job/work, until: {}}

cronjob-schedule:
  - apply: &cron
      - apiVersion: batch/v1
        kind: CronJob
        metadata: {name: __NAME__}
        spec: {schedule: '* * * * *', suspend: __SUSPEND__, jobTemplate: {spec: {template: *job-template}}}
    with: {NAME: held, SCRIPT: echo tick, SUSPEND: true}
  - {apply: *cron, with: {NAME: tick, SCRIPT: echo tick}}
  - {sleep: 20}
  - {logs: cronjob/tick, until: tick}
  - {pods: cronjob/held}

apply-adds-and-delete-removes:
  - {apply: [*deployment]}
  - {apply: [*witness, *witness-service]}
  - {exec: deployment/web, run: 'touch /tmp/mark; timeout 5 wget -q -O - http://witness/seen && echo reached', until: reached}
  - {delete: [*witness-service]}
  - {exec: deployment/web, run: 'timeout 2 wget -q -O - http://witness/seen 2>/dev/null || echo gone', until: gone}
  - {pods: deployment/witness}
  - {delete: [*witness]}
  - {pods: deployment/witness}
  - {apply: [{apiVersion: v1, kind: ConfigMap, metadata: {name: other}, data: {a: b}}]}
  - {pods: deployment/witness}
  - {exec: deployment/web, run: ls /tmp}
