services:
  a:
    image: box:1
    entrypoint: /init --flag
    command: serve "two words"
    environment: {A: one, B: 2}
    user: app:staff
    group_add: [audio, 44]
    working_dir: /srv/app
    init: true
    tty: true
    stdin_open: true
    read_only: true
    stop_signal: SIGQUIT
    stop_grace_period: 1500ms
    labels: {tier: web}
    label_file: a.labels
    platform: linux/arm64/v8
    pull_policy: never
    logging: {driver: local, options: {max-size: 10m, max-file: "3"}}
    healthcheck:
      {test: curl -f localhost, interval: 1m, timeout: 2.5s, retries: 7, start_period: 40s, start_interval: 500ms}
  b:
    image: box:2
    stop_signal: "9"
    pull_policy: if_not_present
    restart: on-failure:3
    scale: 2
    healthcheck: {disable: true}
  c:
    image: box:3
    stop_signal: usr1
    pull_policy: daily
    restart: "no"
    logging: {driver: json-file, options: {max-size: "-1"}}
    healthcheck: {test: [CMD, check, --quiet]}
