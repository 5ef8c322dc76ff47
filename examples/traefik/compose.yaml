# Traefik on ports 80 and 443, with certificates from Let's Encrypt. See docs/guides/own-traefik.md.
#
#   ACME_EMAIL=you@example.com warren stack deploy -c examples/traefik/compose.yaml
services:
  traefik:
    image: traefik:v3
    command:
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.network=proxy
      # A task that stops serves on for 5 s. By default Traefik asks every 15 s, and waits 2 s between changes.
      - --providers.swarm.refreshSeconds=1
      - --providers.providersThrottleDuration=500ms
      - --entrypoints.web.address=:80
      - --entrypoints.web.http.redirections.entrypoint.to=websecure
      - --entrypoints.websecure.address=:443
      - --entrypoints.websecure.http.tls.certresolver=letsencrypt
      - --certificatesresolvers.letsencrypt.acme.email=${ACME_EMAIL:?give an address for notices about certificates}
      - --certificatesresolvers.letsencrypt.acme.caserver=${ACME_SERVER:-https://acme-v02.api.letsencrypt.org/directory}
      - --certificatesresolvers.letsencrypt.acme.httpchallenge.entrypoint=web
      - --certificatesresolvers.letsencrypt.acme.storage=/certificates/acme.json
    ports: ["80:80", "443:443"]
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - certificates:/certificates
    networks: [proxy]

networks:
  proxy: {name: proxy}

volumes:
  certificates:
