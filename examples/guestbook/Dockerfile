FROM docker.io/library/debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends busybox postgresql-client && rm -r /var/lib/apt/lists/*
CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/app"]
