apiVersion: v1
kind: ConfigMap
metadata: { name: frontend }
data:
  app.py: |
    import os, flask, redis

    app = flask.Flask(__name__)
    leader, follower = redis.Redis("redis-leader"), redis.Redis("redis-follower", 6380)

    @app.post("/entries")
    def sign():
        return str(leader.rpush("entries", flask.request.get_data()))

    @app.get("/entries")
    def entries():
        texts = [one.decode() for one in follower.lrange("entries", 0, -1)]
        return {"pod": os.environ["POD_NAME"], "from": follower.info()["role"], "entries": texts}

    app.run("0.0.0.0", 8080)
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: frontend }
spec:
  replicas: 2
  selector:
    matchLabels: { app: guestbook }
  template:
    metadata:
      labels: { app: guestbook }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: counter:1
          command: [python3, /app/app.py]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports: [{ name: http, containerPort: 8080 }]
          securityContext: { runAsUser: 1001, runAsNonRoot: true, readOnlyRootFilesystem: true }
          readinessProbe:
            tcpSocket: { port: http }
            periodSeconds: 1
          volumeMounts: [{ name: code, mountPath: /app }]
      volumes:
        - name: code
          configMap: { name: frontend }
---
apiVersion: v1
kind: Service
metadata: { name: frontend }
spec:
  selector: { app: guestbook }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: guestbook }
spec:
  ingressClassName: nginx
  rules:
    - host: guestbook.test
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: frontend, port: { name: http } }
