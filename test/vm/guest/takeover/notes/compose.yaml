# The service has a named volume, an anonymous one from its image, and a path. It writes once more when it is stopped.
services:
  app:
    image: notes:1
    command: [sh, -c, 'trap "echo last >>/data/log; exit" TERM; httpd -p 80 -h /www; sleep 86400 & wait']
    restart: always
    stop_grace_period: 60s
    ports: ["8089:80"]
    volumes: [data:/data, ./files:/files]
volumes:
  data:
