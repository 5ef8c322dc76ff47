# Deployed on a machine that runs no tasks, so ./pages is a volume that starts with a copy. /srv/ledger pins the task.
services:
  app:
    image: web:demo
    stop_grace_period: 0s
    volumes: ["./pages:/pages", "/srv/ledger:/ledger"]
    environment: {SHELF: "${SHELF}"}
    networks: [edge]
    secrets: [token]
    # It raises the cluster's feature level, and so the format of its snapshots.
    x-warren: {no_copy: [/ledger]}
networks:
  edge: {external: true}
secrets:
  token: {external: true}
