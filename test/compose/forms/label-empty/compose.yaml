services:
  a:
    image: box:1
    labels: ["${OPTIONAL:-}", alone, empty=]
