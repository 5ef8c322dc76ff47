services:
  app:
    image: web:demo
    stop_grace_period: 0s
    init: true
    volumes: ["/srv/test/guest/signals:/test:ro"]
    healthcheck: {test: [CMD, sh, /test/signal.sh], interval: 10s, timeout: 60s, retries: 3}
