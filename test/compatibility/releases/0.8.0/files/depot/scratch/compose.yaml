# Its node was lost, so it has started on the other one with a new anonymous volume.
services:
  app:
    image: web:demo
    stop_grace_period: 0s
    volumes: [/data]
    deploy: {update_config: {monitor: 0s}}
