services:
  app:
    build: .
    stop_grace_period: 0s
    ports: ["8090:80"]
