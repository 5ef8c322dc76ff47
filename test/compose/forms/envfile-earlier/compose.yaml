services:
  a:
    image: box:1
    env_file: [first.env, second.env]
    environment: [STATED=stated, PROJECT=stated, UNSET, NEVER_SET]
