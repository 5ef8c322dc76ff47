services:
  private:
    image: box:1
    ports: ["5432:5432", "0.0.0.0:81:80"]
  with-internal:
    image: box:1
    ports: ["82:80"]
    networks: [back, default]
  by-priority:
    image: box:1
    ports: ["83:80"]
    networks: {default: {gw_priority: 1}, front: {gw_priority: 2}}
networks:
  back: {internal: true}
  default:
    driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}
  front:
