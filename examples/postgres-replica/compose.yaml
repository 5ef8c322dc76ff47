# PostgreSQL with a synchronous replica on another node. See docs/operations/postgres-replica.md.
#
#   CREATE=yes NODE_ONE=server1 NODE_TWO=server2 DB_PASSWORD=... warren stack deploy -c compose.yaml pg
x-server: &server
  image: ${DB_IMAGE:-postgres:17}
  user: postgres
  entrypoint: [sh, /start.sh]
  secrets: [db-password]
  restart: unless-stopped
  stop_grace_period: 1m
  healthcheck:
    test: pg_isready --host 127.0.0.1 --username postgres
    start_period: 1h
    start_interval: 1s

services:
  one:
    <<: *server
    environment: {NAME: one, PEER: two, CREATE: "${CREATE:-}"}
    volumes: [one:/var/lib/postgresql/data, ./start.sh:/start.sh:ro]
    deploy:
      placement:
        constraints: ["node.id==${NODE_ONE:?the node of the first server}"]

  two:
    <<: *server
    environment: {NAME: two, PEER: one}
    volumes: [two:/var/lib/postgresql/data, ./start.sh:/start.sh:ro]
    deploy:
      placement:
        constraints: ["node.id==${NODE_TWO:?the node of the second server}"]

volumes:
  one:
  two:

secrets:
  db-password:
    environment: DB_PASSWORD
