services:
  web:
    image: web:demo
    command: [httpd, -f, -h, /www]
    stop_grace_period: 0s
    ports: ["8080:80"]
    volumes: ["pages:/www"]
    deploy: {replicas: 1}
volumes:
  pages:
