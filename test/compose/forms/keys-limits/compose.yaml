services:
  a:
    image: box:1
    cpus: 1.5
    mem_limit: 1g
    mem_reservation: 256m
    pids_limit: 200
    shm_size: 128m
    ulimits: {nproc: 65535, nofile: {soft: 20000, hard: 40000}, core: 0, memlock: {soft: -1, hard: -1}}
  b:
    image: box:1
    cpu_quota: 25000
    cpu_period: 50000
  c:
    image: box:1
    deploy:
      resources:
        limits: {cpus: "0.5", memory: 512M, pids: 64}
        reservations: {cpus: "0.25", memory: 20M}
