# PostgreSQL with a streamed log. The interval keeps later commits out of the copy.
services:
  db:
    image: postgres:depot
    environment: {POSTGRES_PASSWORD: test}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, retries: 120}
volumes:
  data: {x-warren: {standby: {wal: true, every: 1h}}}
