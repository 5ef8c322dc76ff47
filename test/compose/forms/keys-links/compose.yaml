services:
  a:
    image: box:1
    links: ["b:database", c]
  b:
    image: box:1
  c:
    image: box:1
    container_name: tunnel
  beside:
    image: box:1
    network_mode: service:b
  by-name:
    image: box:1
    network_mode: container:tunnel
