x-hook: &hook {command: notify "a b", user: root, privileged: true, working_dir: /srv, environment: [A=1]}
services:
  compose:
    image: box:1
    pre_start: [*hook, {image: "other:1"}]
    post_start: [*hook, {command: [after]}]
    pre_stop: [*hook]
    healthcheck: {interval: 2s, timeout: 3s, retries: 4, start_period: 5s, start_interval: 1s}
    cpu_shares: 512
    memswap_limit: 128m
    oom_score_adj: 100
    deploy: {resources: {limits: {memory: 64m}}}
  swarm:
    image: box:1
    deploy: {replicas: 1}
