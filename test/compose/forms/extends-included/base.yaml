services:
  base:
    image: box:1
    depends_on: {db: {condition: service_healthy}}
    logging: {driver: local, options: {max-size: 1m}}
  db: {image: "box:1"}
