services:
  a:
    image: box:1
    container_name: store
    volumes: ["data:/data", "/srv/site:/site", "/srv/conf:/conf:ro"]
  reader:
    image: box:1
    volumes_from: ["a:ro"]
  by-name:
    image: box:1
    volumes: ["/srv/other:/site"]
    volumes_from: ["container:store"]
volumes:
  data:
