services:
  a:
    image: box:1
    networks: {default: {ipv4_address: 172.28.0.5}}
networks:
  default: {ipam: {config: [{subnet: 172.28.0.0/24}]}}
