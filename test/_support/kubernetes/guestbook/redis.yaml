apiVersion: v1
kind: Service
metadata: { name: redis-leader }
spec:
  selector: { app: redis, role: leader }
  ports: [{ name: tcp-redis, port: 6379, targetPort: redis }]
---
apiVersion: v1
kind: Service
metadata: { name: redis-follower }
spec:
  selector: { app: redis, role: follower }
  ports: [{ name: tcp-redis, port: 6380, targetPort: redis }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis-leader }
spec:
  selector:
    matchLabels: { app: redis, role: leader }
  template:
    metadata:
      labels: { app: redis, role: leader }
    spec:
      containers:
        - name: redis
          image: redis:7
          args: [redis-server, --repl-diskless-sync-delay, "0"]
          ports: [{ name: redis, containerPort: 6379 }]
          resources:
            requests: { cpu: 100m, memory: 100Mi }
          readinessProbe:
            tcpSocket: { port: redis }
            periodSeconds: 1
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis-follower }
spec:
  replicas: 2
  selector:
    matchLabels: { app: redis, role: follower }
  template:
    metadata:
      labels: { app: redis, role: follower }
    spec:
      containers:
        - name: redis
          image: redis:7
          args: [redis-server, --replicaof, redis-leader.$(NAMESPACE).svc.cluster.local, "6379"]
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
          ports: [{ name: redis, containerPort: 6379 }]
          readinessProbe:
            exec:
              command: [sh, -c, "redis-cli info replication | grep -q link_status:up"]
            periodSeconds: 1
            timeoutSeconds: 20
