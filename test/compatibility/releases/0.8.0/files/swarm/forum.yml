# Swarm ran this stack. Its takeover was killed while it waited for the deploy.
version: "3.9"
services:
  app:
    image: 127.0.0.1:5000/forum:1
    stop_grace_period: 0s
    volumes: ["posts:/data", "/srv/bin:/bin:ro"]
    secrets: [key]
    deploy: {endpoint_mode: dnsrr}
volumes:
  posts:
secrets:
  key: {external: true}
