services:
  a:
    image: box:1
    tmpfs: ["/tmp:size=10%,nr_inodes=4k"]
