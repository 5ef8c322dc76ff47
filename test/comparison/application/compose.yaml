# The application of the scenario compose-application.
x-client: &client
  image: app:debian
  environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: "${CLIENT_PASSWORD-s3cret}"}
services:
  db:
    image: postgres:debian
    restart: unless-stopped
    environment: {POSTGRES_PASSWORD: "${DB_PASSWORD-s3cret}"}
    volumes: ["data:/var/lib/postgresql/data", "./import.sql:/docker-entrypoint-initdb.d/import.sql:ro"]
    healthcheck: {test: pg_isready -h db -U postgres, interval: 10s, retries: 5}
  init:
    <<: *client
    command: psql -c "insert into steps values ('init')"
    depends_on: {db: {condition: service_healthy}}
  web:
    <<: *client
    init: true
    ports: ["8080:8000"]
    volumes: ["./web:/app:ro"]
    depends_on: {init: {condition: service_completed_successfully}}
  prometheus:
    image: prometheus:debian
    ports: ["9090:9090"]
    volumes: ["./prometheus.yml:/etc/prometheus/prometheus.yml:ro"]
volumes:
  data:
