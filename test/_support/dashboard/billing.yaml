services:
  invoices:
    image: registry.example.com/billing/invoices:3.8.2
    ports: ["8090:8080"]
    deploy:
      replicas: 2
      resources: {reservations: {cpus: "0.25", memory: 256M}}
  mailer:
    image: registry.example.com/billing/mailer:1.9.0
    environment: {SMTP_HOST: smtp.example.com}
    deploy:
      replicas: 2
      resources: {reservations: {cpus: "0.1", memory: 128M}}
