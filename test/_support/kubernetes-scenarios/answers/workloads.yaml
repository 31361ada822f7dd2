# Written by scripts/record-kubernetes.ts.
deployment-update:
  kubernetes: v1.34.3
  digest: 509278aae7ff
  answers:
    - accepted
    - ready: 2
    - |-
      started v1
      started v1
    - accepted
    - ready: 2
    - v2
    - null
    - {}
deployment-omitted-replicas:
  kubernetes: v1.34.3
  digest: ebae4b3ce36f
  answers:
    - accepted
    - null
    - accepted
    - null
    - ready: 2
deployment-given-replicas:
  kubernetes: v1.34.3
  digest: 8b66281be9fa
  answers:
    - accepted
    - null
    - accepted
    - ready: 1
deployment-removed-replicas:
  kubernetes: v1.34.3
  digest: aab24e3272e2
  answers:
    - accepted
    - accepted
    - ready: 1
deployment-same-template:
  kubernetes: v1.34.3
  digest: 8d8007c2bc44
  answers:
    - accepted
    - ""
    - accepted
    - mine
deployment-template-annotation:
  kubernetes: v1.34.3
  digest: 163c3e2ec629
  answers:
    - accepted
    - ""
    - accepted
    - ready: 1
    - ""
deployment-rolling-order:
  kubernetes: v1.34.3
  digest: b1d0c23af2ba
  answers:
    - accepted
    - accepted
    - |-
      start::v1
      start::v2
      stop::v1
deployment-recreate:
  kubernetes: v1.34.3
  digest: db244b8caee1
  answers:
    - accepted
    - accepted
    - |-
      start::v1
      start::v1
      stop::v1
      stop::v1
      start::v2
      start::v2
deployment-stuck-update:
  kubernetes: v1.34.3
  digest: 61ef162e6792
  answers:
    - accepted
    - accepted
    - null
    - ready: 2
      unready: 1
    - accepted
    - ready: 2
deployment-invalid:
  kubernetes: v1.34.3
  digest: 03f62e10de68
  answers:
    - refused
    - refused
    - refused
    - {}
replicaset-scale:
  kubernetes: v1.34.3
  digest: a31308a1c050
  answers:
    - accepted
    - ready: 2
    - null
    - ready: 1
replicaset-changed-template:
  kubernetes: v1.34.3
  digest: f96b93c44cba
  answers:
    - accepted
    - accepted
    - v1
statefulset-start-and-stop-order:
  kubernetes: v1.34.3
  digest: d912e2519f1a
  answers:
    - accepted
    - null
    - |-
      start:web-0:v
      start:web-1:v
      start:web-2:v
      stop:web-2:v
      stop:web-1:v
statefulset-update-order:
  kubernetes: v1.34.3
  digest: 40a4e275e8b4
  answers:
    - accepted
    - accepted
    - |-
      start:web-0:v1
      start:web-1:v1
      start:web-2:v1
      stop:web-2:v1
      start:web-2:v2
      stop:web-1:v1
      start:web-1:v2
      stop:web-0:v1
      start:web-0:v2
statefulset-partition:
  kubernetes: v1.34.3
  digest: 0022db4d27c3
  answers:
    - accepted
    - accepted
    - v1
    - accepted
    - v1
    - v2
    - accepted
    - v1
    - v2
    - accepted
    - v2
statefulset-on-delete:
  kubernetes: v1.34.3
  digest: bf41654ef814
  answers:
    - accepted
    - accepted
    - v1
statefulset-unready-first-pod:
  kubernetes: v1.34.3
  digest: 1afdde2f4390
  answers:
    - accepted
    - accepted
    - unready: 2
    - null
    - unready: 1
statefulset-claims-outlive-pods:
  kubernetes: v1.34.3
  digest: 2970e55a20f1
  answers:
    - accepted
    - null
    - ""
    - accepted
    - |-
      v2
      web-1
    - null
    - {}
    - accepted
    - web-1
    - ""
daemonset-update:
  kubernetes: v1.34.3
  digest: c7c7d609c215
  answers:
    - accepted
    - ready: 1
    - accepted
    - |-
      start::v1
      stop::v1
      start::v2
daemonset-no-matching-node:
  kubernetes: v1.34.3
  digest: 31c6c69351c8
  answers:
    - accepted
    - {}
job-completions:
  kubernetes: v1.34.3
  digest: 791c122a70ea
  answers:
    - accepted
    - succeeded: 3
    - |-
      done
      done
      done
job-one-at-a-time:
  kubernetes: v1.34.3
  digest: bf03c0faaeb9
  answers:
    - accepted
    - |-
      begin
      end
      begin
      end
job-work-queue:
  kubernetes: v1.34.3
  digest: f73134469a09
  answers:
    - accepted
    - succeeded: 2
job-indexed:
  kubernetes: v1.34.3
  digest: 6d9b1e449d62
  answers:
    - accepted
    - |-
      0 work-0
      1 work-1
      2 work-2
job-backoff-limit:
  kubernetes: v1.34.3
  digest: d34eee2cff68
  answers:
    - accepted
    - failed: 2
    - |-
      try
      try
job-deadline:
  kubernetes: v1.34.3
  digest: aba61a9313d7
  answers:
    - accepted
    - {}
job-runs-once:
  kubernetes: v1.34.3
  digest: 983bd9fb5fee
  answers:
    - accepted
    - accepted
    - first
    - null
    - accepted
    - second
job-suspend:
  kubernetes: v1.34.3
  digest: e928f156ed21
  answers:
    - accepted
    - {}
    - accepted
    - done
job-time-to-live:
  kubernetes: v1.34.3
  digest: 66b1a1efd23d
  answers:
    - accepted
    - succeeded: 1
    - null
    - {}
cronjob-schedule:
  kubernetes: v1.34.3
  digest: 8b2a94b1058c
  answers:
    - accepted
    - accepted
    - null
    - tick
    - {}
apply-adds-and-delete-removes:
  kubernetes: v1.34.3
  digest: f008e2d0ce5a
  answers:
    - accepted
    - accepted
    - reached
    - null
    - gone
    - ready: 1
    - null
    - {}
    - accepted
    - {}
    - mark
