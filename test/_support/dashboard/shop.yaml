services:
  web:
    image: registry.example.com/shop/web:${WEB:-2.14.0}
    environment: {API_URL: "http://api:8080", SESSION_STORE: "redis://cache"}
    depends_on: [api]
    deploy:
      replicas: 6
      update_config: {parallelism: 3, order: start-first}
      resources: {reservations: {cpus: "0.25", memory: 256M}, limits: {memory: 512M}}
    x-tessera: {route: "https://shop.example.com=8080"}
  api:
    image: registry.example.com/shop/api:5.3.1
    environment: {DATABASE_URL: "postgres://shop@db/shop"}
    secrets: [db_password]
    depends_on: [db, cache]
    deploy:
      replicas: 4
      resources: {reservations: {cpus: "0.5", memory: 512M}, limits: {memory: 1G}}
    x-tessera: {route: "https://api.example.com=8080"}
  worker:
    image: registry.example.com/shop/worker:5.3.1
    secrets: [db_password]
    depends_on: [db, cache]
    deploy:
      replicas: 3
      resources: {reservations: {cpus: "0.25", memory: 384M}}
  db:
    image: postgres:17
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    deploy:
      resources: {reservations: {cpus: "1", memory: 2G}}
  cache:
    image: redis:8
    deploy:
      resources: {reservations: {cpus: "0.25", memory: 512M}}
  report:
    image: registry.example.com/shop/report:1.2.0
    x-tessera: {schedule: "0 3 * * *"}
volumes:
  data:
secrets:
  db_password: {environment: PASSWORD}
