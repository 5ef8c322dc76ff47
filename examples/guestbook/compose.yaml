# A guest book that survives the loss of any one of three hosts. See docs/guides/high-availability.md.
#
#   DOMAIN=app.example.com DB_PASSWORD=... warren stack deploy --build -c examples/guestbook/compose.yaml
services:
  web:
    build: .
    image: ${WEB_IMAGE:-guestbook}
    user: "65534"
    init: true
    volumes:
      - ./index.cgi:/app/cgi-bin/index.cgi:ro
    secrets: [db-password]
    depends_on: [db]
    restart: unless-stopped
    deploy:
      replicas: 2
    x-warren:
      https: ${DOMAIN:-app.example.com}:8000

  db:
    image: ${DB_IMAGE:-postgres:17}
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db-password
    volumes:
      - data:/var/lib/postgresql/data
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro
    secrets: [db-password]
    restart: unless-stopped
    healthcheck:
      test: pg_isready --host 127.0.0.1 --username postgres
      start_period: 5m
      start_interval: 1s

volumes:
  data:
    x-warren:
      # Commits wait for a standby server on another node. With auto, that takes over also while it is out of sync.
      # The service stops while no lease can be had.
      standby: {failover: auto}

secrets:
  db-password:
    environment: DB_PASSWORD
