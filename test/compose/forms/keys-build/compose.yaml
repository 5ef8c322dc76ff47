services:
  a:
    image: box:1
    build:
      context: app
      dockerfile: docker/Appfile
      args: {VERSION: "1.2"}
      labels: {source: here}
      target: release
      network: host
      shm_size: 67108864
      no_cache: true
      pull: true
  b:
    build: {context: ., dockerfile_inline: FROM box:1}
