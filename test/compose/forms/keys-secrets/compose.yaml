services:
  a:
    image: box:1
    secrets:
      - from-file
      - {source: from-variable, target: token, uid: "103", gid: "104", mode: 0440}
      - {source: outside, target: /etc/key}
    configs:
      - from-file
      - {source: from-variable, target: /etc/app.conf, uid: "5", gid: "6", mode: 0o550}
      - inline
      - outside
secrets:
  from-file: {file: secret.txt, labels: {rotate: yearly}}
  from-variable: {environment: TOKEN, name: token}
  outside: {external: true}
configs:
  from-file: {file: config.txt, labels: {kind: text}}
  from-variable: {environment: SETTING, name: setting}
  inline: {content: "level=${SETTING}"}
  outside: {external: true}
