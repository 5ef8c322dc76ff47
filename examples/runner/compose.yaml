# A CI runner beside a Docker of its own, in which it starts its jobs. Register it once:
#
#   warren compose exec runner gitlab-runner register --executor docker --docker-image alpine
#
# Other runners also find Docker through DOCKER_HOST. A job can take over the node through the privileged container, so
# run only jobs that you trust.
services:
  docker:
    image: docker:28-dind
    privileged: true
    # Docker's networks have an MTU of 1500. The mesh between the nodes has less, so a job's large packets could be lost.
    command:
      - dockerd
      - --host=unix:///run/ci/docker.sock
      - --mtu=1280
      - --default-network-opt=bridge=com.docker.network.driver.mtu=1280
    environment: {DOCKER_HOST: "unix:///run/ci/docker.sock"}
    healthcheck: {test: [CMD, docker, version], interval: 5s, start_period: 1m}
    volumes: [socket:/run/ci, builds:/builds, images:/var/lib/docker]
    restart: always

  runner:
    image: gitlab/gitlab-runner:alpine
    environment: {DOCKER_HOST: "unix:///run/ci/docker.sock"}
    # Docker resolves a job's paths in its own container, so both have the builds at the same path.
    volumes: [socket:/run/ci, builds:/builds, config:/etc/gitlab-runner]
    depends_on:
      docker: {condition: service_healthy}
    restart: always

volumes:
  socket:
  builds:
  images:
  config:
