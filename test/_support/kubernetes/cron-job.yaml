apiVersion: batch/v1
kind: CronJob
metadata: { name: greeter }
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers:
            - name: greet
              image: redis:7
              command: [redis-cli, -h, redis-leader, set, greeting, on schedule]
