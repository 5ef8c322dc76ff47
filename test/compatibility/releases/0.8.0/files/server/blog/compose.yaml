# Docker ran this project, and `takeover --all` has moved it. The test's Docker has no network.
x-base: &base
  restart: always
  network_mode: none
  stop_grace_period: 0s
services:
  # Docker pulled this image. Its tag has moved since the takeover.
  app: {<<: *base, image: "127.0.0.1:5000/blog:1", volumes: ["/srv/bin:/bin:ro", "posts:/data"]}
  # This image was built by hand. The registry has a stranger's image of the same name.
  helper: {<<: *base, image: "127.0.0.1:5000/helper:1", volumes: ["/srv/bin:/bin:ro"]}
  worker: {<<: *base, build: worker, volumes: ["/srv/bin:/bin:ro"]}
volumes:
  posts:
