services:
  a:
    image: box:1
    depends_on:
      b: {condition: service_healthy, restart: true}
      migrate: {condition: service_completed_successfully}
      debug: {condition: service_started, required: false}
  b:
    image: box:1
    profiles: [data]
  migrate:
    image: box:1
  debug:
    image: box:1
    profiles: [debug]
