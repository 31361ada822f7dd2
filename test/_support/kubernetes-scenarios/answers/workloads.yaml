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
