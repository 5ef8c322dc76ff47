# Docker ran this project on the worker. Its takeover was killed while it waited for the deploy.
services:
  app:
    image: web:demo
    container_name: wiki
    restart: always
    stop_grace_period: 0s
    volumes: ["articles:/articles", "/srv/bin:/bin:ro"]
volumes:
  articles:
