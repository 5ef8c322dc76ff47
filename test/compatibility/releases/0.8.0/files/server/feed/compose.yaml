# The schedule has updated `app` from the image "one" to "two". The tag now has "broken", which failed its rehearsal.
x-warren: {update: notify}
x-base: &base
  stop_grace_period: 0s
  healthcheck: {test: [CMD, cat, /version], interval: 1m, start_period: 1m, start_interval: 200ms}
  deploy: {update_config: {monitor: 0s}, rollback_config: {monitor: 0s}}
services:
  app:
    <<: *base
    image: 127.0.0.1:5000/feed:1
    volumes: ["/srv/bin:/bin:ro", "items:/data"]
    x-warren: {update: {schedule: "* * * * *", time_zone: Europe/Berlin, min_age: 0s}}
  # The registry has the tags 1.1 and 2.0 too.
  cache: {<<: *base, image: "127.0.0.1:5000/cache:1.0", volumes: ["/srv/bin:/bin:ro"]}
  unrehearsed:
    image: registry.invalid/feed/api:1
    scale: 0
    x-warren: {update: {schedule: "0 4 1 7 *", min_age: 3d, rehearse: false}}
  yearly: {image: "registry.invalid/feed/api:1", scale: 0, x-warren: {update: "0 4 1 7 *"}}
  unwatched: {image: "registry.invalid/feed/api:1", scale: 0, x-warren: {update: false}}
volumes:
  items:
