services:
  a:
    image: box:1
    volumes: [{type: bind, source: /srv, target: /srv, bind: {propagation: rslave}}]
