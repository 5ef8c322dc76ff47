services:
  a:
    image: box:1
    container_name: front
    hostname: web
    domainname: example.org
    dns: 192.0.2.53
    dns_search: [example.org, example.net]
    dns_opt: ["ndots:2"]
    extra_hosts: ["db.example.org:192.0.2.7", "six=[2001:db8::1]", "node:host-gateway"]
    expose: [3000, 53/udp, 8000-8010]
    ports:
      - 127.0.0.1:8001:80
      - 5000-5001:6000-6001/udp
      - {target: 443, published: 8443, protocol: tcp, mode: host}
    networks:
      front: {aliases: [www]}
      back:
      shared:
  b:
    image: box:1
    extra_hosts: {one: 192.0.2.1, two: [192.0.2.2, 192.0.2.3]}
    networks: [back]
  none:
    image: box:1
    network_mode: none
networks:
  front: {name: edge, labels: {zone: public}}
  back: {internal: true}
  shared: {external: true}
