services:
  one:
    image: box:${TAG}
    env_file: [{path: one.env, format: raw}, {path: missing.env, required: false}]
    command: [first]
    sysctls: [net.core.somaxconn=1]
    extra_hosts: ["db:192.0.2.1"]
    security_opt: [apparmor=first]
