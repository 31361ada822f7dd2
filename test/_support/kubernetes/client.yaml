apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: psql
      image: postgres:17
      command: [sleep, 1d]
      env:
        - name: PGPASSWORD
          valueFrom:
            secretKeyRef: { name: db-postgresql, key: password }
