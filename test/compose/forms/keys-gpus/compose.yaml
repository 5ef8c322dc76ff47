services:
  a:
    image: box:1
    devices: [example.com/card=0]
    gpus: all
  b:
    image: box:1
    gpus: [{driver: nvidia, count: 2}, {device_ids: ["5"]}]
  c:
    image: box:1
    deploy:
      resources:
        reservations:
          devices:
            - {driver: nvidia, count: 1, capabilities: [gpu, compute, video]}
            - {driver: cdi, device_ids: [example.com/card=all], capabilities: [gpu]}
  d:
    image: box:1
    deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}
