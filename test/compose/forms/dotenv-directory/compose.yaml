services:
  a: {image: "box:1"}
