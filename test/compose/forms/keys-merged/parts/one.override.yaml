services:
  one:
    command: [second]
    sysctls: {net.core.somaxconn: 2}
    extra_hosts: {cache: 192.0.2.2}
    security_opt: ["seccomp=unconfined"]
