services:
  a:
    image: box:1
    user: app
    secrets:
      - {source: key, target: string, mode: "400"}
      - {source: key, target: decimal, mode: 288}
      - {source: key, target: root, mode: 0400, uid: "0"}
      - source: key
        target: variable
        mode: ${MODE:-440}
secrets:
  key: {file: compose.yaml}
