version: "3.9"
services:
  a:
    image: box:1
    annotations: {note: text}
    attach: false
    build:
      {context: ., cache_from: [box:0], cache_to: [type=inline], tags: [box:x], platforms: [linux/amd64],
       isolation: default, provenance: true, sbom: true}
    cgroup: private
    cpu_count: 2
    cpu_percent: 50
    develop: {watch: [{path: ., action: rebuild}]}
    external_links: [other]
    isolation: default
    logging: {driver: json-file, options: {compress: "true"}}
    mem_swappiness: 10
    networks: {default: {priority: 1, gw_priority: 2, driver_opts: {key: value}}}
    ports: [{target: 80, published: 8002, name: web, app_protocol: http}]
    pull_refresh_after: 1h
    runtime: runc
    userns_mode: host
    volumes:
      - {type: bind, source: /srv, target: /srv, consistency: cached, bind: {create_host_path: false}}
      - {type: bind, source: /opt, target: /opt, bind: {create_host_path: true, selinux: z, recursive: enabled}}
      - {type: volume, target: /data, volume: {labels: {key: value}}}
networks:
  default:
    {driver: bridge, driver_opts: {key: value}, attachable: true, enable_ipv4: true,
     ipam: {config: [{subnet: 172.20.0.0/24}]}}
