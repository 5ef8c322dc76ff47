# The services of the site. Its volumes are imported first, which decides their nodes.
x-base: &base
  image: web:demo
  stop_grace_period: 0s
  deploy: {update_config: {monitor: 0s}}
services:
  ledger: {<<: *base, volumes: ["ledger:/data"]}
  orders: {<<: *base, volumes: ["orders:/data"]}
  web:
    <<: *base
    volumes: ["pages:/data"]
    x-warren: {https: ["acme.example.com:80", "own.example.com:80", "nas.lan:80"]}
volumes:
  ledger: {external: true}
  orders: {external: true}
  pages: {external: true}
