services:
  a:
    image: box:1
    restart: always
    deploy:
      replicas: 3
      endpoint_mode: dnsrr
      labels: [tier=web]
      placement:
        constraints: [node.labels.zone == a, node.role!=manager]
        preferences: [{spread: node.labels.rack}, {spread: node.labels.room}]
        max_replicas_per_node: 2
      restart_policy: {condition: on-failure, delay: 5s, max_attempts: 4, window: 2m}
      update_config:
        {parallelism: 2, delay: 10s, failure_action: rollback, monitor: 20s, max_failure_ratio: 0.25, order: stop-first}
      rollback_config:
        {parallelism: 0, delay: 3s, failure_action: continue, monitor: 7s, max_failure_ratio: 0.5, order: start-first}
  b:
    image: box:1
    deploy: {mode: global, endpoint_mode: vip}
  c:
    image: box:1
    deploy: {mode: replicated-job, replicas: 0}
  d:
    image: box:1
    deploy: {mode: global-job}
